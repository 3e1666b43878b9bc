scenario: no idle executor is released because of a rollout's surge
about: ROLL, SHRINK-2; in a group with shrink idle
groups: {default: {target: 2, shrink: idle, idle_timeout: 60s, roll: {every: 1h, policy: lowest_id}}}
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
- advance: 2m
- expect: {}
