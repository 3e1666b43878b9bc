scenario: when two groups are short, the slot of an executor that yields to another template does not go to the other group
about: NEXT, GROW-2
config: {max_pending: 3}
groups: {a: {target: 4, fallbacks: [{after: 1m}]}, b: {target: 4}}
steps:
- expect: {create: {a: [1, 2], b: [3]}}
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}, 3: {pending: {on_node: false}}}
- advance: 1m
- expect: {delete: [1, 2], create: {a: [4, 5]}, fallback: {4: 1, 5: 1}}
- pods: {1: gone, 2: gone, 4: {pending: {on_node: false}}, 5: {pending: {on_node: false}}}
- advance: 1m
- expect: {lose: {1: released, 2: released}, delete: [4], create: {a: [6]}, fallback: {}}
- pods: {4: gone, 6: {pending: {on_node: false}}}
- advance: 1m
- expect: {lose: {4: released}, delete: [6], create: {a: [7]}, fallback: {7: 1}}
- state: {a: {counting: 2}, b: {counting: 1}}
