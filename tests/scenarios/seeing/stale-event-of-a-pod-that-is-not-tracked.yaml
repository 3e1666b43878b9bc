scenario: an event that is older than the last list or than the pod's removal changes nothing, also for a malformed pod or one of a later incarnation
about: SEE-2, SEE-3, SEE-1
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- list: {1: running}
- pods: {revision: before 4, pods: {"2-1": running}}
- pods: {revision: before 4, pods: {7: {running: {labels: {evenkeel.dev/group: null}}}}}
- expect: {}
- pods: {"2-2": gone}
- pods: {revision: before 8, pods: {"2-2": running}}
- expect: {}
- pods: {8: gone}
- pods: {revision: before 11, pods: {8: {running: {labels: {evenkeel.dev/group: null}}}}}
- expect: {}
- target: {default: 2}
- expect: {create: [2]}
