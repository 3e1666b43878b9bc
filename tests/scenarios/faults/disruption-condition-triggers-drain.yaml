scenario: a running pod with a disruption condition is drained and replaced at once, and its end is not a failure
about: SPOT, END-1 (disrupted), GROW-1; faults 73 and 96
config: {drain_timeout: 5m, max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: pending}
- engine: {registered: [1]}
- pods: {1: {running: {condition: PreemptionByScheduler}}}
- expect: {drain: [1], create: [3]}
- pods: {2: {pending: {condition: EvictionByEvictionAPI}}}
- expect: {delete: [2], create: [4]}
- pods: {1: {failed: {exit_code: 143, deleting: true, condition: PreemptionByScheduler}}, 2: gone}
- expect: {lose: {1: preempted, 2: evicted}}
