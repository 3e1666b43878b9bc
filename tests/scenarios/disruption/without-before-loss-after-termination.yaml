scenario: with before_loss false and replace after_termination, the replacement waits until the pod has finished
about: SPOT, GROW-1; before_loss false and after_termination
groups: {default: {target: 2, replace: after_termination, before_loss: false}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: pending}
- engine: {registered: [1]}
- disrupt: {1: preempted, 2: node_lost}
- expect: {drain: [1], delete: [2]}
- state: {default: {target: 2, counting: 0, unmet: [waiting_for_termination]}}
- pods: {1: {failed: {exit_code: 143}}}
- expect: {lose: {1: preempted}, delete: [1], create: [3]}
- pods: {2: gone}
- expect: {lose: {2: node_lost}, create: [4]}
