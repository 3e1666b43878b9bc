scenario: when preemption or eviction shows the condition and the deletion at once, only registered executors are asked to drain
about: SPOT, END-1, GROW-1; no warning beyond the pod's grace, and no delete of ours
config: {max_failures: 0}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: pending}
- engine: {registered: [1]}
- pods:
    1: {terminating: {condition: PreemptionByScheduler, grace: 30s}}
    2: {terminating: {condition: EvictionByEvictionAPI, grace: 30s}}
    3: {terminating: {condition: DeletionByTaintManager, grace: 30s, ready: false}}
- expect: {drain: [1], create: [4, 5, 6]}
- engine: {drained: [1]}
- expect: {}
- pods: {1: {failed: {exit_code: 143, deleting: true}}, 2: {failed: {exit_code: 1, deleting: true}}, 3: gone}
- expect: {lose: {1: preempted, 2: evicted, 3: node_lost}}
- pods: {1: gone, 2: gone}
- expect: {}
