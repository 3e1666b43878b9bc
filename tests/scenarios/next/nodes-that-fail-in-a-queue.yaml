scenario: executors that their queue evicts because of failed nodes are node_lost, which triggers the fallback
about: NEXT, END-1
groups: {default: {target: 1, fallbacks: [{after: 5m}]}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- advance: 1m
- pods: {1: {running: {condition: WorkloadEvictedDueToNodeFailures}}}
- pods: {1: terminating, 2: running}
- pods: {1: gone}
- engine: {registered: [2]}
- expect_within: {create: [1, 2], lose: {1: node_lost}, fallback: {}}
- advance: 1m
- pods: {2: {running: {condition: WorkloadEvictedDueToNodeFailures}}}
- expect_within: {create: [3], fallback: {3: 1}}
