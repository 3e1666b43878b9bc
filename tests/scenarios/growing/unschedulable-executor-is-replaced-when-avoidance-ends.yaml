scenario: without avoided_node_timeout, an executor that avoids a node and found no other is replaced when the exclusion ends
about: GROW-7, GROW-6; what it was made with can't be changed. Nobody is charged.
config: {avoid_nodes: {lasts: 30m}, avoided_node_timeout: never, max_failures: 0}
groups: {default: {target: 1}}
steps:
- pods: {1: {pending: {on_node: false, waiting: NodesLeftOut}}}
- advance: 1799999ms
- expect: {create: [1]}
- advance: 1ms
- expect: {delete: [1], create: [2]}
- pods: {1: gone}
- expect: {lose: {1: released}}
