scenario: a disrupted pod that is seen terminating gets the disruption's reason as its cause, and its executor is asked to drain at once
about: END-1, END-4. Fault 100; the condition comes in the same moment as the deletion timestamp.
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 5}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running, 5: running}
- engine: {registered: [1, 2, 3, 4, 5]}
- expect: {create: [1, 2, 3, 4, 5]}
- pods:
    1: {terminating: {condition: PreemptionByScheduler}}
    2: {terminating: {condition: DeletionByPodGC}}
    3: {terminating: {condition: DeletionByTaintManager, ready: false}}
    4: {terminating: {condition: DeletionByTaintManager, ready: true}}
    5: {terminating: {condition: EvictionByEvictionAPI}}
- expect: {drain: [1, 2, 3, 4, 5], create: [6, 7, 8, 9, 10]}
- pods: {1: {failed: {exit_code: 137, deleting: true}}, 2: gone, 3: gone, 4: gone, 5: {succeeded: {deleting: true}}}
- expect: {lose: {1: preempted, 2: node_lost, 3: node_lost, 4: evicted, 5: evicted}}
- pods: {1: gone, 5: gone}
- expect: {}
