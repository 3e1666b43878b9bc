scenario: a group that waits to restart does so at once after a suspension
about: GANG, SHRINK-4
groups: {default: {target: 2, minimum: 2, minimum_timeout: 5m}}
steps:
- pods: {1: running, 2: {pending: {on_node: false}}}
- engine: {registered: [1]}
- advance: 5m
- engine: {drained: [1]}
- pods: {1: gone, 2: gone}
- expect_within: {create: [1, 2], drain: [1], lose: {1: released, 2: released}}
- advance: 1m
- suspend: true
- advance: 1s
- suspend: false
- advance: 1s
- expect: {create: [3, 4]}
