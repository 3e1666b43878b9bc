scenario: with overdue_after 0, a pod without a grace period is overdue at once
about: END-1 (overdue; a zero time means at once); fault 63
config: {overdue_after: 0s, max_failures: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- pods: {1: {terminating: {grace: 0s}}}
- advance: 1ms
- expect_within: {create: [2], lose: {1: node_lost}, finding: [stuck]}
