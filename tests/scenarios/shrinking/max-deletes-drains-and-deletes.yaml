scenario: a drain in one group uses the window's only deletion, so the pending pod of another group must wait
about: SHRINK-5, SHRINK-1, SHRINK-2; a second registration makes nobody less idle
config: {drain_timeout: 5m, pending_protection: 60s, start_timeout: never, max_deletes: {size: 1, every: 1m}}
groups: {a: {target: 1, shrink: idle, idle_timeout: 1s}, b: {target: 1}}
steps:
- expect: {create: {a: [1], b: [2]}}
- pods: {1: running, 2: pending}
- engine: {registered: [1], idle: [1]}
- advance: 60s
- engine: {registered: [1]}
- target: {a: 0, b: 0}
- expect: {drain: [1]}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2]}
