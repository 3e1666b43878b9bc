scenario: an executor that its queue evicts before it started successfully is a startup failure, unless it was never scheduled; a started executor is not
about: END-1, FAIL-2, GROW-6
config: {backoff_after: 2, max_failures: 100}
groups: {default: {target: 4}}
steps:
- pods: {1: running, 2: pending, 3: running, 4: {pending: {on_node: false}}}
- engine: {registered: [1]}
- expect: {create: [1, 2, 3, 4]}
- pods: {1: {terminating: {condition: WorkloadEvictedDueToPodsReadyTimeout}}, 4: {terminating: {on_node: false, condition: WorkloadEvictedDueToPodsReadyTimeout}}}
- expect_within: {create: [5, 6], lose: {4: evicted}}
- pods: {2: {pending: {condition: WorkloadEvictedDueToPodsReadyTimeout}}}
- expect_within: {create: [7], drain: []}
- pods: {2: terminating, 3: {terminating: {condition: WorkloadEvictedDueToPodsReadyTimeout}}}
- pods: {1: gone, 2: gone, 3: gone}
- expect_within: {lose: {1: evicted, 2: {start_failed: {reason: PodsReadyTimeout}}, 3: {start_failed: {reason: PodsReadyTimeout}}}}
- state: {default: {counting: 3, unmet: [backing_off, waiting_for_schedule]}}
