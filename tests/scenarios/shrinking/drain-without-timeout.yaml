scenario: only the engine ends a drain if drain_timeout is never
about: SHRINK-2
config: {drain_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- target: {default: 0}
- engine: {release: [1]}
- wake: never
- advance: 1000h
- expect: {drain: [1]}
- engine: {drained: [1]}
- expect: {delete: [1]}
