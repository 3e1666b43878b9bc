scenario: an executor preempted before it started successfully is replaced ten times within backoff_first, and the eleventh replacement is delayed
about: SPOT, FAIL-2; ends that are neither failures nor our decisions
config: {backoff_first: 30s}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {gone: {condition: PreemptionByScheduler}}}
- expect: {lose: {1: preempted}, create: [2]}
- pods: {2: {gone: {condition: PreemptionByScheduler}}}
- expect: {lose: {2: preempted}, create: [3]}
- pods: {3: {gone: {condition: PreemptionByScheduler}}}
- expect: {lose: {3: preempted}, create: [4]}
- pods: {4: {gone: {condition: PreemptionByScheduler}}}
- expect: {lose: {4: preempted}, create: [5]}
- pods: {5: {gone: {condition: PreemptionByScheduler}}}
- expect: {lose: {5: preempted}, create: [6]}
- pods: {6: {gone: {condition: PreemptionByScheduler}}}
- expect: {lose: {6: preempted}, create: [7]}
- pods: {7: {gone: {condition: PreemptionByScheduler}}}
- expect: {lose: {7: preempted}, create: [8]}
- pods: {8: {gone: {condition: PreemptionByScheduler}}}
- expect: {lose: {8: preempted}, create: [9]}
- pods: {9: {gone: {condition: PreemptionByScheduler}}}
- expect: {lose: {9: preempted}, create: [10]}
- pods: {10: {gone: {condition: PreemptionByScheduler}}}
- expect: {lose: {10: preempted}, create: [11]}
- pods: {11: {gone: {condition: PreemptionByScheduler}}}
- expect: {lose: {11: preempted}}
- state: {default: {counting: 0, unmet: [backing_off]}}
- advance: 30s
- expect: {create: [12]}
