scenario: with consolidate, an executor stays if its only peer is drained at the same time
about: SHRINK-2; the peer belongs to a later group without consolidate
groups:
  a: {target: 1, scale_down: idle, idle_timeout: 10s, consolidate: true}
  b: {target: 1, scale_down: idle, idle_timeout: 10s}
steps:
- expect: {create: {a: [1], b: [2]}}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [1, 2]}
- target: {a: 0, b: 0}
- advance: 10s
- expect: {drain: [2]}
- advance: 1m
- expect: {}
