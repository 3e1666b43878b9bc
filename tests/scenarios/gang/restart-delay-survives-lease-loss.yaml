scenario: a group that waits to restart does so on schedule, even if the lease was lost in the meantime
about: GANG, LIVE-1
groups: {default: {target: 2, minimum: 2, minimum_timeout: 5m}}
steps:
- pods: {1: running, 2: {pending: {on_node: false}}}
- engine: {registered: [1]}
- advance: 5m
- engine: {drained: [1]}
- pods: {1: gone, 2: gone}
- expect_within: {create: [1, 2], drain: [1], lose: {1: released, 2: released}}
- advance: 1m
- lease: lost
- advance: 1m
- lease: won
- list: {}
- advance: 179999ms
- expect: {}
- advance: 1ms
- expect: {create: [1, 2]}
