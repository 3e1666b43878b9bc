scenario: a group whose pods are all queued keeps them queued, even if one more pod cannot be created
about: GANG, FAIL-3
groups: {default: {target: 2, minimum: 3, minimum_timeout: 10m}}
steps:
- pods: {1: {pending: {on_node: false, waiting: Queued}}, 2: {pending: {on_node: false, waiting: Queued}}}
- expect: {create: [1, 2]}
- replies: {create: quota}
- target: {default: 3}
- advance: 1h
- state: {default: {counting: 3, pending: 2}}
- expect_within: {delete: []}
