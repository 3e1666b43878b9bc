scenario: an executor preempted during its drain gets the cause of whichever action took effect first
about: END-1, SPOT, SHRINK-2; faults 73 and 100
config: {drain_timeout: 5m, max_failures: 0, backoff_after: 1}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- target: {default: 0}
- engine: {release: [1, 2, 3]}
- expect: {drain: [1, 2, 3]}
- pods: {1: {terminating: {condition: PreemptionByScheduler}}}
- engine: {drained: [1, 2]}
- expect: {delete: [2]}
- pods: {2: {terminating: {condition: PreemptionByScheduler}}, 3: {failed: {exit_code: 143, condition: PreemptionByScheduler}}}
- expect: {lose: {3: preempted}, delete: [3]}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {lose: {1: preempted, 2: released}}
