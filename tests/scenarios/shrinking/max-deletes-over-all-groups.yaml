scenario: max_deletes applies to the whole fleet, and the groups use it in name order
about: SHRINK-5; b has to wait for what a has taken
config: {max_deletes: {size: 3, every: 60s}, pending_protection: 0s, start_timeout: never}
groups: {a: {target: 2}, b: {target: 2}}
steps:
- expect: {create: {a: [1, 2], b: [3, 4]}}
- pods: {1: pending, 2: pending, 3: pending, 4: pending}
- target: {a: 0, b: 0}
- expect: {delete: [1, 2, 4]}
- state: {b: {counting: 1, unmet: [excess, starting]}}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {delete: [3]}
