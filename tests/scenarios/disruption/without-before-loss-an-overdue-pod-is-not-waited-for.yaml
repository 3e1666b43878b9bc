scenario: with before_loss false, the replacement waits for a disrupted pod that outlives its grace period only until it is overdue
about: SPOT, GROW-1, END-1; overdue_after
config: {overdue_after: 60s}
groups: {default: {target: 1, before_loss: false}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- disrupt: {1: preempted}
- expect: {drain: [1]}
- pods: {1: {terminating: {grace: 30s}}}
- advance: 89999ms
- expect: {}
- advance: 1ms
- expect: {lose: {1: preempted}, finding: [stuck], create: [2]}
