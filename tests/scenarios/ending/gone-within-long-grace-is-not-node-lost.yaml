scenario: a pod that disappears within its long grace period is deleted_by_other, not node_lost
about: END-1 (overdue, oldest view), END-4; fault 47
config: {overdue_after: 60s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- pods: {1: {terminating: {grace: 600s}}}
- expect: {create: [2]}
- advance: 5m
- expect: {}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}}
