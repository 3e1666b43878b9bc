scenario: an exclusion that leaves a pod without any node is lifted after five seconds
about: GROW-7, FAIL-1. The next failure there excludes the node again, and does not use the failure budget.
config: {avoid_nodes: {failures: 2, window: 1m}, max_failures: 2, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: {running: {node: good}}, 2: {failed: {node: bad}}}
- expect_within: {create: [1, 2, 3], avoid: []}
- pods: {3: {failed: {node: bad}}}
- expect_within: {create: [4], avoid: [bad]}
- pods: {4: {pending: {on_node: false, waiting: NodesLeftOut}}}
- advance: 4999ms
- expect: {}
- advance: 1ms
- expect: {delete: [4], create: [5], avoid: []}
- pods: {4: gone}
- expect: {lose: {4: released}}
- advance: 2m
- pods: {5: {failed: {node: bad}}}
- expect: {lose: {5: app_failed}, delete: [5], create: [6], avoid: [bad]}
