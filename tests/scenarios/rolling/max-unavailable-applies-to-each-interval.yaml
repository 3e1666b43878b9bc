scenario: if max_unavailable is larger than max_surge, each interval replaces max_unavailable executors
about: ROLL
groups: {default: {target: 4, roll: {every: 1h, max_surge: 1, max_unavailable: 3, policy: lowest_id}}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- advance: 1h
- expect: {drain: [1, 2, 3], create: [5, 6, 7]}
- pods: {5: running, 6: running, 7: running}
- engine: {registered: [5, 6, 7], drained: [1, 2, 3]}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {delete: [1, 2, 3], lose: {1: rolled, 2: rolled, 3: rolled}}
- advance: 3599999ms
- expect: {}
- advance: 1ms
- expect: {drain: [4, 5, 6], create: [8, 9, 10]}
