scenario: with overdue_after 0, a terminating pod whose grace period has run out is overdue at once
about: END-1. Forced deletion, and the pod stays for a finalizer.
config: {overdue_after: 0s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- pods: {1: {terminating: {grace: 0s}}}
- advance: 1m
- expect_within: {lose: {1: node_lost}, create: [2], finding: [stuck]}
