scenario: under max_executors too, the slot of an executor that yields goes to its own group once it is free
about: NEXT, GROW-2
config: {max_executors: 3}
groups: {a: {target: 4, fallbacks: [{after: 1m}]}, b: {target: 4}}
steps:
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}, 3: {pending: {on_node: false}}}
- advance: 1m
- pods: {1: gone, 2: gone}
- expect: {create: {a: [1, 2, 4, 5], b: [3]}, delete: [1, 2], lose: {1: released, 2: released}, fallback: {4: 1, 5: 1}}
- pods: {4: {pending: {on_node: false}}, 5: {pending: {on_node: false}}}
- advance: 1m
- expect: {delete: [4]}
- pods: {4: gone}
- expect: {lose: {4: released}, create: {a: [6]}, fallback: {}}
