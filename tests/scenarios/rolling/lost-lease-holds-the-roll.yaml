scenario: the old executor is not drained while the lease is lost, but after it is reacquired and the pods are listed
about: ROLL, LIVE-1
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- lease: lost
- pods: {3: running}
- engine: {registered: [3]}
- advance: 2m
- expect: {}
- lease: won
- expect: {}
- list: {"1-1": running, "1-2": running, "1-3": running}
- expect: {drain: ["1-1"]}
- engine: {drained: ["1-1"]}
- pods: {"1-1": gone}
- expect: {delete: ["1-1"], lose: {"1-1": rolled}}
