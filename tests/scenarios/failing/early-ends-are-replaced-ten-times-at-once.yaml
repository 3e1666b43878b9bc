scenario: executors that end during startup without a failure are replaced ten times per backoff_first, and the eleventh replacement waits
about: FAIL-2, END-4; max(10, target 2) within 30 s, no failure and no backoff
config: {max_failures: 0, backoff_after: 1, backoff_first: 30s}
groups: {default: {target: 2}}
steps:
- pods: {1: {failed: {reason: Evicted}}, 2: {failed: {reason: Evicted}}, 3: {failed: {reason: Evicted}}, 4: {failed: {reason: Evicted}}, 5: {failed: {reason: Evicted}}, 6: {failed: {reason: Evicted}}, 7: {failed: {reason: Preempting}}}
- list: {8: pending, 9: pending}
- advance: 10s
- pods: {8: gone, 9: {failed: {condition: DeletionByPodGC}}, 10: {failed: {reason: NodeShutdown}}}
- expect_within: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12], lose: {1: evicted, 2: evicted, 3: evicted, 4: evicted, 5: evicted, 6: evicted, 7: preempted, 8: deleted_by_other, 9: node_lost, 10: node_lost}}
- pods: {11: {failed: {reason: Evicted}}}
- expect: {lose: {11: evicted}, delete: [11]}
- list: {12: running}
- state: {default: {target: 2, counting: 1, unmet: [backing_off, waiting_for_registration]}}
- wake: 20s
- advance: 19999ms
- expect: {}
- advance: 1ms
- expect: {create: [13]}
