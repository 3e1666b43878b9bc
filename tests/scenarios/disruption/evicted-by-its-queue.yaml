scenario: an eviction by the queue is not a failure, and is reported with the queue's reason
about: SPOT, END-4, NEXT; it says nothing of the nodes, so there is no fallback for it
config: {max_failures: 0}
groups: {default: {target: 2, fallbacks: [{after: 5m}]}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- pods: {1: {running: {condition: WorkloadEvictedDueToPreempted}}, 2: {running: {condition: WorkloadEvictedDueToClusterQueueStopped}}}
- expect: {drain: [1, 2], create: [3, 4], fallback: {}}
- pods: {1: terminating, 2: terminating}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: preempted, 2: evicted}}
- pods: {3: running, 4: running}
- engine: {registered: [3, 4]}
- pods: {3: {terminating: {condition: WorkloadEvictedDueToPreempted}}}
- pods: {3: gone}
- expect_within: {lose: {3: preempted}, create: [5], fallback: {}}
