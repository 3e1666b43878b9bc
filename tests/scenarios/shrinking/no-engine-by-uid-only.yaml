scenario: without an engine, the delete of a running victim has only a UID precondition, so a Conflict means that the pod is gone
about: SHRINK-2, END-2; unlike a pending victim it is not let live
config: {engine: none, start_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- replies: {delete: conflict}
- target: {default: 0}
- expect: {delete: [1], lose: {1: shrunk}}
- state: {default: {counting: 0, unmet: []}}
