scenario: three groups share the fleet's pending cap round-robin, and each freed slot continues the rotation
about: GROW-2; allocator suite (SPARK-36052), a registered one whose pod is pending still takes a place
config: {max_pending: 5, start_timeout: never, register_timeout: never, max_failures: 100}
groups: {a: {target: 1}, b: {target: 3}, c: {target: 3}}
steps:
- expect: {create: {a: [1], b: [2, 3], c: [4, 5]}}
- pods: {1: pending, 2: pending, 3: pending, 4: pending, 5: pending}
- engine: {registered: [4]}
- expect: {}
- state: {a: {counting: 1}, b: {counting: 2}, c: {counting: 2}}
- pods: {1: running}
- expect: {create: {b: [6]}}
- pods: {2: running}
- expect: {create: {c: [7]}}
- pods: {3: running, 4: running}
- expect: {}
- state: {b: {counting: 3}, c: {counting: 3}}
