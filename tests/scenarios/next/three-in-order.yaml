scenario: each of three templates falls back to the next, and the best template that is due is retried
about: NEXT
groups: {default: {target: 1, fallbacks: [{after: 1m}, {after: 2m}]}}
steps:
- pods: {1: {pending: {on_node: false}}}
- advance: 1m
- expect_within: {create: [1, 2], fallback: {2: 1}}
- pods: {1: gone, 2: {pending: {on_node: false}}}
- advance: 119999ms
- expect: {lose: {1: released}}
- advance: 1ms
- expect: {delete: [2], create: [3], fallback: {3: 2}}
- pods: {2: gone, 3: {pending: {on_node: false}}}
- advance: 2m
- expect: {lose: {2: released}, delete: [3], create: [4], fallback: {}}
