scenario: at most max_in_flight deletes are in flight, and creates in flight do not count toward that limit
about: GROW-4, SHRINK-2
config: {max_in_flight: 2, max_failures: 100}
groups: {a: {target: 4}, b: {target: 0}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- expect: {create: {a: [1, 2, 3, 4]}}
- replies: {create: silence, delete: silence}
- target: {a: 0, b: 5}
- expect: {create: {b: [5, 6]}}
- engine: {kill: [1, 2, 3, 4]}
- expect: {delete: [1, 2]}
- answer: {delete: {1: timeout}}
- expect: {delete: [3]}
- answer: {create: {5: ok}}
- expect: {create: {b: [7]}}
- answer: {delete: {2: ok}}
- expect: {delete: [4]}
- advance: 1s
- expect: {}
- answer: {delete: {3: ok}}
- expect: {delete: [1]}
