scenario: a kill does not delete a pod that another client has already deleted, and the first observed cause stays
about: SHRINK-2, END-1; the drain is asked for when it is first seen going
config: {overdue_after: 60s}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1]}
- target: {default: 0}
- pods: {1: terminating, 2: terminating}
- expect: {drain: [1]}
- engine: {kill: [1, 2]}
- expect: {}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: deleted_by_other, 2: deleted_by_other}}
