scenario: the old executor is kept if max_executors leaves no capacity for its replacement
about: ROLL, GROW-2; surge first
config: {max_executors: 2}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {}
- state: {default: {target: 2, counting: 2, unmet: [max_executors]}}
- advance: 3h
- expect: {}
