scenario: a pod still terminating a minute past its grace period is node_lost, and no more requests are sent for it
about: END-1 (overdue), END-4; faults 66 and A6 (node gone, stuck terminating)
config: {overdue_after: 60s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {terminating: {grace: 30s}}}
- expect: {drain: [1], create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- advance: 89999ms
- expect: {}
- advance: 1ms
- expect: {lose: {1: node_lost}, finding: [stuck]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- advance: 1h
- expect: {}
- pods: {1: gone}
- expect: {}
