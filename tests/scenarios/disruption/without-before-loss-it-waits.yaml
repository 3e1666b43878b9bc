scenario: with before_loss false, the replacement of a disrupted executor waits until that executor is seen finished or gone
about: SPOT, GROW-1; before_loss false
groups: {default: {target: 3, before_loss: false}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- disrupt: {1: preempted, 2: preempted}
- expect: {drain: [1, 2]}
- state: {default: {target: 3, counting: 1, unmet: [waiting_for_termination]}}
- engine: {drained: [1, 2]}
- expect: {delete: [1, 2]}
- pods: {1: terminating, 2: terminating}
- expect: {}
- pods: {1: {failed: {exit_code: 143, deleting: true}}}
- expect: {lose: {1: preempted}, create: [4]}
- state: {default: {target: 3, counting: 2, unmet: [waiting_for_schedule, waiting_for_termination]}}
- pods: {2: gone}
- expect: {lose: {2: preempted}, create: [5]}
