scenario: with a target below the minimum, reaching the target is enough
about: GANG
groups: {default: {target: 2, minimum: 5, minimum_timeout: 5m}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- wake: never
- advance: 1h
- expect: {}
- target: {default: 0}
- engine: {release: [1, 2]}
- expect: {drain: [1, 2]}
