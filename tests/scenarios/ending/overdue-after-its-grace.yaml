scenario: a pod still terminating overdue_after past its grace period is reported node_lost at exactly that moment, and is no longer waited for
about: END-1, GROW-1, END-4. Its pod stays in view as a finding; Evenkeel never deletes it with grace 0.
config: {overdue_after: 60s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 1, replace: after_termination}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- pods: {1: {terminating: {grace: 30s}}}
- expect: {drain: [1]}
- state: {default: {counting: 0, unmet: [waiting_for_termination]}}
- wake: 90s
- advance: 89999ms
- expect: {}
- advance: 1ms
- expect: {lose: {1: node_lost}, create: [2], finding: [stuck]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- pods: {1: {terminating: {grace: 30s}}}
- advance: 1h
- list: {1: terminating, 2: running}
- pods: {1: {failed: {exit_code: 1, deleting: true}}}
- pods: {1: gone}
- expect: {}
