scenario: a target raised during a rollout is reached in parallel with the rollout
about: ROLL, GROW-2
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- target: {default: 3}
- expect: {create: [4]}
- pods: {3: running, 4: running}
- engine: {registered: [4]}
- expect: {}
- engine: {registered: [3]}
- expect: {drain: [1]}
- state: {default: {target: 3, counting: 3, unmet: []}}
