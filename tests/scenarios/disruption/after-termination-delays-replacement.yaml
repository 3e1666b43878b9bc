scenario: with replace after_termination, the replacement waits for a disrupted executor as for any leaving executor
about: SPOT, GROW-1; after_termination with before_loss true
groups: {default: {target: 2, replace: after_termination}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- disrupt: {1: preempted}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 1, unmet: [waiting_for_termination]}}
- pods: {1: {terminating: {condition: PreemptionByScheduler}}}
- expect: {}
- pods: {1: gone}
- expect: {lose: {1: preempted}, create: [3]}
