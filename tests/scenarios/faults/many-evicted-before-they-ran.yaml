scenario: executors evicted before they started are replaced ten times within backoff_first, and then delayed
about: FAIL-2 (at most max(10, target) times per backoff_first); faults 73, 88 and 96 (ARC#4102, karpenter#1293)
config: {backoff_first: 30s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 6}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6]}
- advance: 1s
- pods: {1: {failed: {reason: Evicted}}, 2: {failed: {reason: Evicted}}, 3: {failed: {reason: Evicted}}, 4: {failed: {reason: Evicted}}, 5: {failed: {reason: Evicted}}, 6: {failed: {reason: Evicted}}}
- expect_within: {create: [7, 8, 9, 10, 11, 12]}
- pods: {7: {failed: {reason: Evicted}}, 8: {failed: {reason: Evicted}}, 9: {failed: {reason: Evicted}}, 10: {failed: {reason: Evicted}}, 11: {failed: {reason: Evicted}}, 12: {failed: {reason: Evicted}}}
- expect_within: {create: [13, 14, 15, 16]}
- state: {default: {target: 6, counting: 4}}
- wake: 30s
- advance: 29999ms
- expect_within: {create: []}
- advance: 1ms
- expect_within: {create: [17, 18]}
