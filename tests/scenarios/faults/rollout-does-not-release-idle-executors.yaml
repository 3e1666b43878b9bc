scenario: a rollout's replacement does not cause an idle executor to be released
about: ROLL (surge first), SHRINK-2 (shrink idle); faults 38 and 89
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {default: {target: 2, shrink: idle, idle_timeout: 1m, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- pods: {3: running}
- advance: 5m
- expect: {}
- engine: {registered: [3]}
- expect: {drain: [1]}
- engine: {drained: [1], idle: [3]}
- pods: {1: gone}
- advance: 10m
- expect: {delete: [1], lose: {1: rolled}}
- state: {default: {target: 2, counting: 2, running: 2}}
