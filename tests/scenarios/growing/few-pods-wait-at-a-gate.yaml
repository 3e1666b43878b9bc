scenario: a group keeps five pods at a gate, and one more for each that is admitted
about: GROW-8
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: false, waiting: Queued}}}
- target: {default: 100}
- expect: {create: [2, 3, 4, 5]}
- pods: {1: pending}
- expect: {create: [6, 7]}
- advance: 2s
- expect: {}
