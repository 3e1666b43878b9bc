scenario: the old executor is kept if max_executors leaves no capacity for its replacement
about: ROLL (surge first), GROW-2 (max_executors); faults 72 and 89
config: {max_executors: 2, drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {}
- pods: {2: gone}
- expect: {lose: {2: deleted_by_other}, create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- expect: {}
- state: {default: {target: 2, running: 2}}
