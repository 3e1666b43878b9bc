scenario: a disrupted pod that finished without a deletion timestamp gets the disruption's reason as its cause, regardless of its exit code
about: END-1, END-4. Each reason, with the taint manager's by readiness; any that is not known is an eviction. None is a failure.
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 7}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7]}
- expect: {create: [1, 2, 3, 4, 5, 6, 7]}
- pods: {1: {failed: {exit_code: 137, condition: PreemptionByScheduler}}}
- pods: {2: {failed: {condition: DeletionByPodGC}}}
- pods: {3: {failed: {condition: DeletionByTaintManager, ready: false}}}
- pods: {4: {failed: {condition: DeletionByTaintManager, ready: true}}}
- pods: {5: {failed: {condition: EvictionByEvictionAPI}}}
- pods: {6: {failed: {condition: TerminationByKubelet, reason: OOMKilled}}}
- pods: {7: {succeeded: {condition: SomethingOfTomorrow}}}
- expect:
    lose: {1: preempted, 2: node_lost, 3: node_lost, 4: evicted, 5: evicted, 6: evicted, 7: evicted}
    delete: [1, 2, 3, 4, 5, 6, 7]
    create: [8, 9, 10, 11, 12, 13, 14]
