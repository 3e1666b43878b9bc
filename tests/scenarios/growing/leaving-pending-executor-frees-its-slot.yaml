scenario: pending executors that are leaving count toward neither the group's nor the fleet's pending cap
about: GROW-1, GROW-2, SHRINK-2
config: {max_pending: 2, max_failures: 100}
groups: {a: {target: 1}, b: {target: 5, max_pending: 1}}
steps:
- expect: {create: {a: [1], b: [2]}}
- state: {b: {counting: 1, unmet: [pending_cap, waiting_for_schedule]}}
- pods: {1: pending, 2: pending}
- expect: {}
- engine: {kill: [2]}
- expect: {delete: [2], create: {b: [3]}}
- target: {a: 2}
- expect: {}
- state: {a: {target: 2, counting: 1, unmet: [fleet_pending_cap, starting]}}
- engine: {kill: [1]}
- expect: {delete: [1], create: {a: [4]}}
