scenario: the replacement is created first, so the group never drops below its target during a rollout
about: ROLL (surge first), GROW-1; roll plugin suite, where one spare executor is assumed
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- state: {default: {target: 2, counting: 3}}
- pods: {3: pending}
- advance: 30m
- expect: {}
- pods: {3: running}
- engine: {registered: [3]}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 2, running: 3}}
- advance: 5m
- pods: {1: gone}
- expect: {delete: [1], lose: {1: rolled}}
