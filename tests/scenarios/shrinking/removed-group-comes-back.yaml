scenario: a group that is restored while its old executors drain gets new executors, and the old executors keep draining
about: SHRINK-4, GROW-1
config: {drain_timeout: 5m, stuck_after: 1h}
groups: {a: {target: 2}, b: {target: 0}}
steps:
- expect: {create: {a: [1, 2]}}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- remove_group: a
- expect: {drain: [1, 2]}
- target: {a: 2}
- expect: {create: {a: [3, 4]}}
- engine: {drained: [1]}
- expect: {delete: [1]}
- advance: 5m
- expect: {delete: [2]}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: released, 2: released}}
- state: {a: {target: 2, counting: 2}}
