scenario: a pod that had the name before the executor's pod was created is older, and changes nothing
about: SEE-2, SEE-3. The late event is from before the create's answer.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- target: {default: 1}
- expect: {create: [1]}
- pods: {revision: before 1, pods: {1: {running: {uid: other}}}}
- expect: {}
- pods: {1: running}
- pods: {revision: before 5, pods: {1: {running: {uid: other}}}}
- expect: {}
- state: {default: {counting: 1, running: 1}}
