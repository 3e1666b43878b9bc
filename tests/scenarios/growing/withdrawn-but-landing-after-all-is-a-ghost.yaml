scenario: the pod of a withdrawn create that takes effect anyway is a ghost, which never counts, is refused and deleted, and is not reported lost
about: GROW-3, SEE-3, SHRINK-3
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: timeout}}
- target: {default: 1}
- target: {default: 0}
- expect: {create: [1], delete: [1]}
- target: {default: 1}
- expect: {create: [2]}
- pods: {1: running}
- engine: {registered: [1]}
- expect: {delete: [1], refuse: [1], finding: [ghost_pod]}
- state: {default: {counting: 1, running: 0}}
- pods: {1: gone}
- expect: {}
