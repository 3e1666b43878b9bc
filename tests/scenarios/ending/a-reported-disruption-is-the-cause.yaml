scenario: an executor reported as disrupted gets that reason as its cause, whether it fails, is deleted by another client or disappears unseen
about: END-1, SPOT, END-4. Reported by the engine, with no condition on the pod.
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 4}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- expect: {create: [1, 2, 3, 4]}
- disrupt: {1: preempted, 2: node_lost, 3: evicted, 4: node_lost}
- expect: {drain: [1, 2, 3, 4], create: [5, 6, 7, 8]}
- pods: {1: {failed: {exit_code: 1}}, 2: terminating, 3: gone, 4: {failed: {reason: OOMKilled}}}
- expect: {lose: {1: preempted, 3: evicted, 4: node_lost}, delete: [1, 4]}
- pods: {2: gone}
- expect: {lose: {2: node_lost}}
