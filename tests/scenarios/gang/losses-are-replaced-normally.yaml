scenario: once the minimum is reached, a loss is replaced as usual, and the group is released only if it stays below the minimum
about: GANG; the time begins anew when the minimum was reached in between
groups: {default: {target: 3, minimum: 3, minimum_timeout: 5m}}
steps:
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- wake: never
- advance: 1h
- expect_within: {create: [1, 2, 3]}
- pods: {3: {failed: {exit_code: 1}}}
- expect_within: {create: [4]}
- pods: {3: gone}
- advance: 4m
- pods: {4: running}
- engine: {registered: [4]}
- advance: 1m
- expect: {}
- pods: {4: {failed: {exit_code: 1}}}
- expect_within: {create: [5]}
- pods: {4: gone, 5: {pending: {on_node: false}}}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {drain: [1, 2], delete: [5]}
