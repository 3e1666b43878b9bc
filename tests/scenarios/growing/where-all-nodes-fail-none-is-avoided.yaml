scenario: if executors fail on all nodes alike, the nodes are not at fault and none is avoided
about: GROW-7
config: {avoid_nodes: {after: 2}, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: {running: {node: a}}, 2: {running: {node: b}}}
- pods: {1: {failed: {node: a}}, 2: {failed: {node: b}}}
- pods: {3: {running: {node: a}}, 4: {running: {node: b}}}
- pods: {3: {failed: {node: a}}, 4: {failed: {node: b}}}
- pods: {5: {running: {node: a}}, 6: {running: {node: b}}}
- pods: {5: {failed: {node: a}}, 6: {failed: {node: b}}}
- expect_within: {create: [1, 2, 3, 4, 5, 6, 7, 8], avoid: []}
