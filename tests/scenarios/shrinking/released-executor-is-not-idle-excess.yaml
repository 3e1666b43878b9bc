scenario: an executor that drains for a release is not counted as idle excess, and keeps its cause
about: SHRINK-2, GROW-1; one less, and this one
config: {drain_timeout: 5m}
groups: {default: {target: 3, shrink: idle, idle_timeout: 10s}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], idle: [1, 2, 3], release: [1]}
- expect: {drain: [1], create: [4]}
- pods: {4: running}
- engine: {registered: [4]}
- target: {default: 2}
- advance: 10s
- expect: {drain: [2]}
- engine: {drained: [1, 2]}
- pods: {1: gone, 2: gone}
- expect: {delete: [1, 2], lose: {1: released, 2: shrunk}}
