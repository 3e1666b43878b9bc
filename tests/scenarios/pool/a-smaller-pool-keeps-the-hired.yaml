scenario: a lower target removes waiting executors at once, and never hired executors
about: POOL, SHRINK-2
groups: {default: {target: 3, pool: true}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], idle: [1, 2, 3]}
- engine: {busy: [1, 3]}
- target: {default: 1}
- expect: {drain: [2]}
