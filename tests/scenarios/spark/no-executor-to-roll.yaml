scenario: a rollout is skipped while no executor is registered, and a single executor is rolled like any other
about: ROLL; roll plugin suite (empty executor list, a one-item executor list)
config: {drain_timeout: 5m, start_timeout: never, register_timeout: never, max_failures: 100}
groups: {default: {target: 1, roll: {every: 1h, at_once: 1, policy: oldest}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- advance: 1h
- expect: {}
- engine: {registered: [1]}
- advance: 1h
- expect: {create: [2]}
- pods: {2: running}
- expect: {}
- engine: {registered: [2]}
- expect: {drain: [1]}
- engine: {drained: [1]}
- pods: {1: gone}
- expect: {delete: [1], lose: {1: rolled}}
- state: {default: {target: 1, counting: 1, running: 1}}
