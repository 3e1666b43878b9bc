scenario: a lower target drains only the idle executors above it, until a running one has registered
about: SHRINK-2
groups: {default: {target: 3, scale_down: idle, idle_timeout: 10s}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2], idle: [1, 2]}
- target: {default: 1}
- advance: 1m
- expect: {drain: [1]}
- engine: {registered: [3]}
- expect: {drain: [2]}
