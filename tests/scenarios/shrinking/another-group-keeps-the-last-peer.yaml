scenario: a group without consolidate keeps its last executor while it takes over the data of another group's
about: SHRINK-2
groups:
  a: {target: 1, scale_down: idle, idle_timeout: 10s, consolidate: true}
  b: {target: 1, scale_down: idle, idle_timeout: 20s}
steps:
- expect: {create: {a: [1], b: [2]}}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [1, 2]}
- target: {a: 0, b: 0}
- advance: 1m
- expect: {drain: [1]}
- engine: {drained: [1]}
- expect: {delete: [1], drain: [2]}
