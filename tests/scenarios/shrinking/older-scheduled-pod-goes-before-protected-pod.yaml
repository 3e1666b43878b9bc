scenario: a young unscheduled pod is spared, and an older scheduled pod is deleted instead
about: SHRINK-1; protection comes before the order, one victim is enough and the young one lives on
config: {pending_protection: 60s, start_timeout: 10m}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: true}}}
- advance: 1ms
- target: {default: 2}
- expect: {create: [2]}
- pods: {2: {pending: {on_node: false}}}
- advance: 59999ms
- target: {default: 1}
- expect: {delete: [1]}
- pods: {1: gone}
- advance: 1h
- expect_within: {lose: {1: shrunk}}
