scenario: pods that their nodes keep rejecting are not failures, and are not recreated without limit
about: END-4, FAIL-2; fault 88, where each time there is no room after all. Ten are replaced in any 30 s, then the others wait
config: {max_failures: 0, backoff_after: 1, backoff_first: 30s}
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: {failed: {reason: OutOfcpu}}, 2: {failed: {reason: OutOfcpu}}, 3: {failed: {reason: OutOfpods}}, 4: {failed: {reason: NodeAffinity}}}
- expect: {lose: {1: evicted, 2: evicted, 3: evicted, 4: evicted}, delete: [1, 2, 3, 4], create: [5, 6, 7, 8]}
- pods: {5: {failed: {reason: OutOfcpu}}, 6: {failed: {reason: OutOfcpu}}, 7: {failed: {reason: OutOfcpu}}, 8: {failed: {reason: OutOfcpu}}}
- expect: {lose: {5: evicted, 6: evicted, 7: evicted, 8: evicted}, delete: [5, 6, 7, 8], create: [9, 10, 11, 12]}
- pods: {9: {failed: {reason: OutOfcpu}}, 10: {failed: {reason: OutOfcpu}}, 11: {failed: {reason: OutOfcpu}}, 12: {failed: {reason: OutOfcpu}}}
- expect: {lose: {9: evicted, 10: evicted, 11: evicted, 12: evicted}, delete: [9, 10, 11, 12], create: [13, 14]}
- advance: 29999ms
- expect: {}
- advance: 1ms
- expect: {create: [15, 16]}
