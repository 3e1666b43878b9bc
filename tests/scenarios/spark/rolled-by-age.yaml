scenario: the policy oldest rolls the executor that was created first, regardless of its id
about: ROLL (oldest); roll plugin suite (ADD_TIME)
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {default: {target: 2, roll: {every: 1h, policy: oldest}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 30m
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- advance: 30m
- expect: {create: [4]}
- pods: {4: running}
- engine: {registered: [4]}
- expect: {drain: [2]}
