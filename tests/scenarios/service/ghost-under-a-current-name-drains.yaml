scenario: a pod that takes a worker's name ends that worker, and drains until busy_timeout
about: SERVICE, SEE-3, END-1
groups: {default: {target: 1, self_reporting: true, busy_timeout: 2m}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: running}
- work: {1: {state: idle}}
- pods: {1: {running: {uid: other}}}
- expect: {lose: {1: deleted_by_other}, drain: [1], create: [2], finding: [ghost_pod]}
- advance: 119s
- expect: {}
- advance: 1s
- expect: {delete: [1]}
