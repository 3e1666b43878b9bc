scenario: registered executors are not scale-down victims in any group, even while their pods are still pending
about: SHRINK-1, SHRINK-2; allocator suite (SPARK-34361)
config: {pending_protection: 60s, start_timeout: never, register_timeout: never, max_failures: 100}
groups: {a: {target: 3}, b: {target: 2}}
steps:
- expect: {create: {a: [1, 2, 3], b: [4, 5]}}
- pods: {1: pending, 2: pending, 3: pending, 4: pending, 5: pending}
- engine: {registered: [1, 4]}
- advance: 60s
- target: {a: 0, b: 0}
- expect: {delete: [2, 3, 5]}
- pods: {2: gone, 3: gone, 5: gone}
- expect: {lose: {2: shrunk, 3: shrunk, 5: shrunk}}
- advance: 10m
- expect: {}
- state: {a: {target: 0, counting: 1}, b: {target: 0, counting: 1}}
