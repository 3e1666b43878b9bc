scenario: a lower target deletes pending executors and then those that have run for 10 seconds without registering, without a failure
about: SHRINK-2, SHRINK-1; ray#12005
config: {max_failures: 0}
groups: {default: {target: 4, scale_down: idle}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: pending}
- engine: {registered: [3]}
- target: {default: 3}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {delete: [4]}
- target: {default: 0}
- expect: {delete: [1, 2]}
- pods: {1: gone, 2: gone, 4: gone}
- expect: {lose: {1: shrunk, 2: shrunk, 4: shrunk}}
- advance: 20m
- expect: {}
- state: {default: {counting: 1}}
