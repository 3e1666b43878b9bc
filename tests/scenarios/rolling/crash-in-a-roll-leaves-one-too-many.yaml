scenario: a crash during a rollout leaves a surplus executor, which the next controller uses as the replacement at its next interval
about: ROLL, LIVE-2
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- pods: {3: running}
- crash: {list: {"1-1": running, "1-2": running, "1-3": running}}
- engine: {registered: ["1-1", "1-2", "1-3"]}
- advance: 1h
- expect: {drain: ["1-1"]}
- engine: {drained: ["1-1"]}
- pods: {"1-1": gone}
- expect: {delete: ["1-1"], lose: {"1-1": rolled}}
- advance: 1h
- expect: {create: [1]}
