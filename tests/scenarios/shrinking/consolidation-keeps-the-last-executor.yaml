scenario: with consolidate, the fleet's last executor stays until the engine releases it
about: SHRINK-2; an executor of another group can take over the data too
groups:
  a: {target: 2, scale_down: idle, idle_timeout: 10s, consolidate: true}
  b: {target: 1, scale_down: idle, idle_timeout: 10s, consolidate: true}
steps:
- expect: {create: {a: [1, 2], b: [3]}}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], idle: [1, 2, 3]}
- target: {a: 0, b: 0}
- advance: 10s
- expect: {drain: [1, 2]}
- advance: 1m
- expect: {}
- engine: {release: [3]}
- expect: {drain: [3]}
