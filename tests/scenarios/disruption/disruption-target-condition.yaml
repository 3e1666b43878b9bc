scenario: the DisruptionTarget condition on a running or pending pod is a disruption notice, and its reason is the cause if the controller then deletes the pod
about: SPOT, END-1; the pod's own condition
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 6}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: pending}
- engine: {registered: [1, 2, 3, 4, 5]}
- pods:
    1: {running: {condition: PreemptionByScheduler}}
    2: {running: {condition: DeletionByPodGC}}
    3: {running: {condition: DeletionByTaintManager, ready: false}}
    4: {running: {condition: DeletionByTaintManager, ready: true}}
    5: {running: {condition: EvictionByEvictionAPI}}
    6: {pending: {condition: TerminationByKubelet}}
- expect: {drain: [1, 2, 3, 4, 5], delete: [6], create: [7, 8, 9, 10, 11, 12]}
- engine: {drained: [1, 2, 3, 4, 5]}
- expect: {delete: [1, 2, 3, 4, 5]}
- pods: {1: gone, 2: gone, 3: gone, 4: gone, 5: gone, 6: gone}
- expect: {lose: {1: preempted, 2: node_lost, 3: node_lost, 4: evicted, 5: evicted, 6: evicted}}
