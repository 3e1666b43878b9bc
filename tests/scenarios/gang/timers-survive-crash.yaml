scenario: a crash changes neither the minimum timeout of a group nor its wait before restarting
about: GANG, LIVE-2
groups: {default: {target: 2, minimum: 2, minimum_timeout: 5m}}
steps:
- pods: {1: running, 2: {pending: {on_node: false}}}
- engine: {registered: [1]}
- advance: 4m
- expect: {create: [1, 2]}
- crash: {list: {1: running, 2: {pending: {on_node: false}}}}
- engine: {registered: ["1-1"]}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {drain: ["1-1"], delete: ["1-2"]}
- engine: {drained: ["1-1"]}
- pods: {"1-1": gone, "1-2": gone}
- advance: 1m
- crash: {list: {}}
- advance: 239999ms
- expect_within: {delete: ["1-1"]}
- advance: 1ms
- expect: {create: [1, 2]}
