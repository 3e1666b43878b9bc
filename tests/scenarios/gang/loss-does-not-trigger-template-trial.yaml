scenario: a group that needs all its executors replaces a lost executor from the template in use
about: GANG, NEXT; a better one, which may have no nodes yet, is tried by groups that have enough
groups: {default: {target: 2, minimum: 2, minimum_timeout: 5m, fallbacks: [{after: 1m}]}}
steps:
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 1m
- pods: {1: gone, 2: gone, 3: running, 4: running}
- engine: {registered: [3, 4]}
- advance: 10m
- expect_within: {create: [1, 2, 3, 4], fallback: {3: 1, 4: 1}}
- pods: {3: {failed: {exit_code: 1}}}
- expect_within: {create: [5], fallback: {5: 1}}
