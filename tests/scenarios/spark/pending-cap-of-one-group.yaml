scenario: a group at its own cap is skipped, and the fleet's slots go to the other group
about: GROW-2; allocator suite (SPARK-53324)
config: {max_pending: 4, start_timeout: never, register_timeout: never, max_failures: 100}
groups: {a: {target: 5, max_pending: 2}, b: {target: 5}}
steps:
- expect: {create: {a: [1, 2], b: [3, 4]}}
- pods: {1: pending, 2: pending, 3: pending, 4: pending}
- expect: {}
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: {a: [5]}}
- pods: {3: running}
- engine: {registered: [3]}
- expect: {create: {b: [6]}}
- pods: {4: running}
- engine: {registered: [4]}
- expect: {create: {b: [7]}}
- state: {a: {target: 5, counting: 3, running: 1}, b: {target: 5, counting: 4, running: 2}}
