scenario: a group with one registered executor above its target still rolls on schedule
about: ROLL, SHRINK-2
groups: {default: {target: 3, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- target: {default: 2}
- expect: {}
- advance: 1h
- expect_within: {drain: [1]}
