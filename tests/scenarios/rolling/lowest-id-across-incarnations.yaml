scenario: ids are ordered by incarnation first, then by sequence
about: ROLL, LIVE-1; policy lowest_id over a crash
groups: {default: {target: 3, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- crash: {list: {"1-3": running}}
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2, "1-3"]}
- advance: 1h
- expect: {create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- expect: {drain: ["1-3"]}
