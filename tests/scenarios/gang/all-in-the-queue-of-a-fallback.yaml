scenario: a group that is queued on a fallback is retried with its own template
about: GANG, NEXT
groups: {default: {target: 2, minimum: 2, minimum_timeout: 5m, fallbacks: [{after: 1m}]}}
steps:
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 1m
- pods: {1: gone, 2: gone, 3: {pending: {on_node: false, waiting: Queued}}, 4: {pending: {on_node: false, waiting: Queued}}}
- expect_within: {create: [1, 2, 3, 4], fallback: {3: 1, 4: 1}}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {delete: [3, 4]}
- pods: {3: gone, 4: gone}
- advance: 5m
- expect_within: {create: [5, 6], fallback: {}}
