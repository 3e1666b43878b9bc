scenario: only as many idle executors as are excess are drained, longest idle first
about: SHRINK-2; 2 was idle first, though 3 has the highest id and 1 the lowest
config: {drain_timeout: 5m}
groups: {default: {target: 4, shrink: idle, idle_timeout: 60s}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4], idle: [2]}
- advance: 1s
- engine: {idle: [3]}
- advance: 1s
- engine: {idle: [1]}
- advance: 2m
- target: {default: 3}
- expect: {drain: [2]}
- target: {default: 2}
- expect: {drain: [3]}
- target: {default: 0}
- expect: {drain: [1]}
- engine: {drained: [1, 2, 3]}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {delete: [1, 2, 3], lose: {1: shrunk, 2: shrunk, 3: shrunk}}
- advance: 1h
- expect: {}
