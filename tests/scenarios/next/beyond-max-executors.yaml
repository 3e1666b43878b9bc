scenario: no executor yields to a trial if that frees no slot, as after max_executors was lowered
about: NEXT, GROW-2
config: {max_executors: 2}
groups: {default: {target: 3, fallbacks: [{after: 1m}]}}
steps:
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 1m
- pods: {1: gone, 2: gone}
- pods: {3: {pending: {on_node: false}}, 4: {pending: {on_node: false}}}
- expect_within: {fallback: {3: 1, 4: 1}}
- config: {max_executors: 1}
- advance: 10m
- expect: {}
- config: {max_executors: 2}
- expect: {delete: [3]}
