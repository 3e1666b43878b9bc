scenario: an overdue executor is replaced even with replace after_termination
about: GROW-1, END-1; 30 s of grace and 60 s of overdue_after, then it no longer waits
config: {max_failures: 100}
groups: {default: {target: 1, replace: after_termination}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- pods: {1: terminating}
- expect: {drain: [1]}
- wake: 90s
- advance: 89999ms
- expect: {}
- advance: 1ms
- expect: {lose: {1: node_lost}, create: [2], finding: [stuck]}
- pods: {1: gone}
- expect: {}
