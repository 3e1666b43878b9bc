scenario: a queued pod triggers no fallback, and its time without a node starts when the queue admits it
about: NEXT, GROW-6
groups: {default: {target: 1, fallbacks: [{after: 5m}]}}
steps:
- pods: {1: {pending: {on_node: false, waiting: Queued}}}
- advance: 240h
- expect: {create: [1]}
- pods: {1: {pending: {on_node: false}}}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1], create: [2], fallback: {2: 1}}
