scenario: a disrupted executor that exits during its drain gets the reported reason as its cause, and is not a failure
about: SPOT, END-1, END-4
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 5}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running}
- engine: {registered: [1, 2, 3, 4]}
- disrupt: {1: preempted, 2: evicted, 3: node_lost, 4: preempted, 5: preempted}
- expect: {drain: [1, 2, 3, 4, 5], create: [6, 7, 8, 9, 10]}
- pods: {1: {failed: {exit_code: 1}}, 2: succeeded, 3: gone, 4: {terminating: {grace: 10s}}, 5: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {1: preempted, 2: evicted, 3: node_lost, 5: preempted}, delete: [1, 2, 5]}
- engine: {drained: [4]}
- expect: {}
- pods: {4: gone}
- expect: {lose: {4: preempted}}
