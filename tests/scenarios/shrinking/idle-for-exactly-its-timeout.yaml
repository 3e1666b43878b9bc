scenario: an idle excess executor is drained when it has been idle for exactly idle_timeout
about: SHRINK-2; then deleted as by a release, with cause shrunk
config: {drain_timeout: 2m}
groups: {default: {target: 2, shrink: idle, idle_timeout: 60s}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [2]}
- target: {default: 1}
- expect: {}
- wake: 60s
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {drain: [2]}
- wake: 2m
- advance: 119999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2]}
- pods: {2: gone}
- expect: {lose: {2: shrunk}}
