scenario: an executor reported disrupted that then exits with any code gets the reported reason as its cause, and is not a failure
about: END-1 (disrupted comes first), SPOT, END-4; faults 73 and 100
config: {drain_timeout: 5m, max_failures: 0, backoff_after: 1}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- disrupt: {1: preempted, 2: node_lost}
- expect: {drain: [1, 2], create: [4, 5]}
- pods: {1: succeeded, 2: {failed: {exit_code: 137, reason: OOMKilled}}}
- expect: {lose: {1: preempted, 2: node_lost}, delete: [1, 2]}
- pods: {3: {failed: {exit_code: 137, condition: DeletionByTaintManager, ready: true}}}
- expect: {lose: {3: evicted}, delete: [3], create: [6]}
