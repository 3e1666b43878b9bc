scenario: a pod that finishes by itself with the condition gets the condition's reason as its cause, regardless of its container statuses
about: SPOT, END-1, END-2; first rule of the causes
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 6}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: pending}
- engine: {registered: [1, 2, 3, 4]}
- pods:
    1: {failed: {exit_code: 143, condition: PreemptionByScheduler}}
    2: {failed: {exit_code: 137, reason: OOMKilled, condition: EvictionByEvictionAPI}}
    3: {failed: {reason: Evicted, condition: DeletionByPodGC}}
    4: {succeeded: {condition: TerminationByKubelet}}
    5: {failed: {exit_code: 1, condition: DeletionByTaintManager, ready: false}}
    6: {failed: {reason: NodeLost, condition: PreemptionByScheduler}}
- expect: {lose: {1: preempted, 2: evicted, 3: node_lost, 4: evicted, 5: node_lost, 6: preempted}, delete: [1, 2, 3, 4, 5, 6], create: [7, 8, 9, 10, 11, 12]}
