scenario: a fallback gets as much time as the group's own template, and a restart begins with the own template again
about: GANG, NEXT; a group with too few tries nothing
groups: {default: {target: 2, minimum: 2, minimum_timeout: 5m, fallbacks: [{after: 4m}]}}
steps:
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 4m
- pods: {1: gone, 2: gone, 3: running, 4: {pending: {on_node: false}}}
- engine: {registered: [3]}
- expect_within: {create: [1, 2, 3, 4], fallback: {3: 1, 4: 1}}
- wake: 4m
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {drain: [3], delete: [4]}
- engine: {drained: [3]}
- pods: {3: gone, 4: gone}
- advance: 299999ms
- expect_within: {lose: {3: released, 4: released}}
- advance: 1ms
- expect: {create: [5, 6], fallback: {}}
