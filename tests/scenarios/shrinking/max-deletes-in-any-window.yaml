scenario: no window contains more deletion decisions than max_deletes allows
about: SHRINK-5, SHRINK-1; the window slides, a deletion is forgotten when it is exactly as old as the window is long
config: {max_deletes: {size: 2, every: 60s}, pending_protection: 0s, start_timeout: never}
groups: {default: {target: 5}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: pending, 2: pending, 3: pending, 4: pending, 5: pending}
- target: {default: 4}
- expect: {delete: [5]}
- advance: 30s
- target: {default: 0}
- expect: {delete: [4]}
- state: {default: {counting: 3, unmet: [excess, starting]}}
- wake: 30s
- advance: 29999ms
- expect: {}
- advance: 1ms
- expect: {delete: [3]}
- wake: 30s
- advance: 29999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2]}
- advance: 29999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
