scenario: the oldest adopted executor by the server's clock is replaced, and the first rollout comes after a full interval
about: ROLL, LIVE-1; ties go to the lower id
adopt: {"1-1": {running: {created: 30m ago}}, "1-2": {running: {created: 2h ago}}, "1-3": {running: {created: 2h ago}}}
groups: {default: {target: 3, roll: {every: 1h, policy: oldest}}}
steps:
- engine: {registered: ["1-1", "1-2", "1-3"]}
- advance: 3599999ms
- expect: {}
- advance: 1ms
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- expect: {drain: ["1-2"]}
