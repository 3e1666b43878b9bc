scenario: a second release neither sends another drain request nor moves the drain's deadline
about: SHRINK-2; drain_timeout runs from when the engine was asked
config: {drain_timeout: 5m}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- target: {default: 0}
- engine: {release: [1]}
- expect: {drain: [1]}
- advance: 4m
- engine: {release: [1]}
- expect: {}
- wake: 1m
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- engine: {release: [1], drained: [1]}
- expect: {}
- pods: {1: gone}
- expect: {lose: {1: released}}
- engine: {release: [1], kill: [1], drained: [1]}
- expect: {}
