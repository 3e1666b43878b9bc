scenario: a group that is removed and added again gets new executors, while its draining executors finish draining
about: SHRINK-4, GROW-1; faults 40 and 41 (kuberay#5205, kuberay#1739)
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {a: {target: 2}, b: {target: 1}}
steps:
- expect: {create: {a: [1, 2], b: [3]}}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- remove_group: a
- expect: {drain: [1, 2]}
- advance: 1m
- target: {a: 2}
- expect: {create: {a: [4, 5]}}
- advance: 239999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1, 2]}
- pods: {1: gone, 2: gone, 4: running, 5: running}
- engine: {registered: [4, 5]}
- expect: {lose: {1: released, 2: released}}
- state: {a: {target: 2, counting: 2, running: 2, unmet: []}, b: {target: 1, counting: 1, running: 1}}
