scenario: without an engine, max_deletes limits a scale-down across pending and running executors together
about: SHRINK-5, SHRINK-2
config: {engine: none, max_deletes: {size: 2, every: 60s}, pending_protection: 0s, start_timeout: never}
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: pending, 3: running, 4: running}
- target: {default: 0}
- expect: {delete: [2, 4]}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1, 3]}
