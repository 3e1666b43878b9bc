scenario: a group rolls exactly roll.every after it was first declared, and at exactly that interval afterwards
about: ROLL; one millisecond less is too early, running without having registered is not started well
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- wake: 1h
- advance: 3599999ms
- expect: {}
- wake: 1ms
- advance: 1ms
- expect: {create: [3]}
- pods: {3: running}
- expect: {}
- engine: {registered: [3]}
- expect: {drain: [1]}
- engine: {drained: [1]}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: rolled}}
- advance: 3599999ms
- expect: {}
- advance: 1ms
- expect: {create: [4]}
- state: {default: {target: 2, counting: 3}}
