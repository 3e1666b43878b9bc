scenario: listed exit codes do not count against a node, before or after a successful start
about: GROW-7
config: {avoid_nodes: {failures: 1}, application_exit_codes: [52], max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: {running: {node: a}}, 2: {running: {node: b}}}
- engine: {registered: [1, 2]}
- pods: {2: {failed: {node: b, exit_code: 52}}}
- expect_within: {create: [1, 2, 3], avoid: []}
- pods: {3: {failed: {node: b, exit_code: 52}}}
- expect_within: {create: [4], avoid: []}
- pods: {4: {failed: {node: b, exit_code: 1}}}
- expect_within: {create: [5], avoid: [b]}
