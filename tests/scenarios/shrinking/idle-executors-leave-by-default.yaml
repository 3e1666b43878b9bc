scenario: a lower target removes executors that are reported idle, unless the group has scale_down manual
about: SHRINK-2
groups: {a: {target: 2}, b: {target: 1, scale_down: manual}}
steps:
- expect: {create: {a: [1, 2], b: [3]}}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], idle: [1, 3]}
- target: {a: 0, b: 0}
- advance: 60s
- expect: {drain: [1]}
