scenario: evictions, preemptions, node drains and lost nodes do not count as failures
about: END-1 (disrupted), END-4, FAIL-2; faults 73 and 100 (ARC#4102, nomad#24929)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 5}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: pending}
- engine: {registered: [1, 2, 3, 4]}
- pods: {1: {failed: {exit_code: 137, condition: EvictionByEvictionAPI}}}
- expect: {lose: {1: evicted}, delete: [1], create: [6]}
- pods: {2: {failed: {exit_code: 143, condition: PreemptionByScheduler}}}
- expect: {lose: {2: preempted}, delete: [2], create: [7]}
- pods: {3: {failed: {condition: DeletionByPodGC}}}
- expect: {lose: {3: node_lost}, delete: [3], create: [8]}
- pods: {4: {failed: {exit_code: 137, condition: TerminationByKubelet}}}
- expect: {lose: {4: evicted}, delete: [4], create: [9]}
- pods: {5: {failed: {reason: Preempting}}}
- expect: {lose: {5: preempted}, delete: [5], create: [10]}
- pods: {6: {failed: {reason: NodeShutdown}}, 7: {failed: {reason: Terminated}}, 8: {failed: {reason: NodeLost}}}
- expect: {lose: {6: node_lost, 7: node_lost, 8: node_lost}, delete: [6, 7, 8], create: [11, 12, 13]}
