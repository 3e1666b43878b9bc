scenario: a group that waits to restart does so on schedule, even if its driver is replaced in the meantime
about: GANG, LIVE-4 (leave)
config: {owner: none}
groups: {default: {target: 2, minimum: 2, minimum_timeout: 5m}}
steps:
- pods: {1: running, 2: {pending: {on_node: false}}}
- engine: {registered: [1]}
- replies: {delete: silence}
- advance: 5m
- expect: {create: [1, 2], drain: [1], delete: [2]}
- shutdown: leave
- advance: 10s
- crash: {list: {}}
- advance: 289999ms
- expect_within: {create: []}
- advance: 1ms
- expect_within: {create: [1, 2]}
