scenario: a terminating pod still becomes overdue if its grace period is shortened after most of it has passed
about: END-1, GROW-1. The node is gone, and nobody will finish it.
config: {overdue_after: 60s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 1, replace: after_termination}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- pods: {1: {terminating: {grace: 10m}}}
- expect: {drain: [1]}
- advance: 2m
- expect: {}
- pods: {1: {terminating: {grace: 10s}}}
- advance: 70s
- expect: {lose: {1: node_lost}, create: [2], finding: [stuck]}
