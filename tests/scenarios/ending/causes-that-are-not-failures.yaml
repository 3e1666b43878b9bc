scenario: none of the causes that END-4 names is a failure, even with a budget of zero
about: END-4, FAIL-1. Completed, missing and every voluntary end in turn; then one exit code halts the fleet.
config: {max_failures: 0, backoff_after: 1, missing_tolerance: 1s}
groups: {default: {target: 9}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9]}
- replies: {create: silence}
- target: {default: 10}
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- target: {default: 1}
- engine: {registered: [10], release: [2], kill: [3], drained: [2]}
- engine: {drained: [2]}
- pods: {1: succeeded, 2: gone, 3: gone}
- expect: {drain: [2], delete: [1, 2, 3], lose: {1: completed, 2: released, 3: killed}}
- pods: {4: {failed: {reason: Evicted}}, 5: {failed: {reason: Preempting}}, 6: {failed: {reason: NodeLost}}, 7: gone}
- expect: {delete: [4, 5, 6], lose: {4: evicted, 5: preempted, 6: node_lost, 7: deleted_by_other}}
- advance: 1s
- list: {8: running, 9: running}
- expect: {lose: {10: missing}}
- pods: {8: {failed: {exit_code: 1}}}
- expect: {delete: [8], lose: {8: {app_failed: {exit_code: 1}}}, halt: failure_budget}
