scenario: when the node ends a pod, the pod's status reason is the cause, regardless of its exit code
about: END-1, END-4. Evicted, Preempting, NodeLost, NodeShutdown, Shutdown and Terminated are no failures.
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 6}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running}
- engine: {registered: [1, 2, 3, 4, 5, 6]}
- expect: {create: [1, 2, 3, 4, 5, 6]}
- pods: {1: {failed: {exit_code: 1, reason: Evicted}}, 2: {failed: {reason: Preempting}}, 3: {failed: {reason: NodeLost}}}
- expect: {lose: {1: evicted, 2: preempted, 3: node_lost}, delete: [1, 2, 3], create: [7, 8, 9]}
- pods: {4: {failed: {exit_code: 0, reason: NodeShutdown}}, 5: {failed: {reason: Shutdown}}, 6: {failed: {exit_code: 143, reason: Terminated}}}
- expect: {lose: {4: node_lost, 5: node_lost, 6: node_lost}, delete: [4, 5, 6], create: [10, 11, 12]}
