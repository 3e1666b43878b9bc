scenario: a group that does not reach its minimum releases all executors and restarts later
about: GANG, SHRINK-4; nobody has failed
groups: {default: {target: 4, minimum: 3, minimum_timeout: 5m}}
steps:
- pods: {1: running, 2: running, 3: {pending: {on_node: false}}, 4: {pending: {on_node: false}}}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2, 3, 4]}
- wake: 5m
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {drain: [1, 2], delete: [3, 4]}
- engine: {drained: [1, 2]}
- pods: {1: gone, 2: gone, 3: gone, 4: gone}
- expect: {delete: [1, 2], lose: {1: released, 2: released, 3: released, 4: released}}
- state: {default: {target: 4, counting: 0, unmet: [backing_off]}}
- wake: 5m
- advance: 5m
- expect: {create: [5, 6, 7, 8]}
