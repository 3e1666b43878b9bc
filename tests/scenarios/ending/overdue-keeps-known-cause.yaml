scenario: an overdue pod keeps its known cause, and only deleted_by_other becomes node_lost
about: END-1. Each with its own grace; what comes after tells nothing more.
config: {overdue_after: 5s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 3}}
steps:
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- expect: {create: [1, 2, 3]}
- engine: {kill: [1]}
- pods: {1: {terminating: {grace: 10s}}, 2: {terminating: {grace: 20s, condition: PreemptionByScheduler}}, 3: {terminating: {grace: 0s}}}
- expect: {delete: [1], drain: [2, 3], create: [4, 5, 6]}
- advance: 4999ms
- expect: {}
- advance: 1ms
- expect: {lose: {3: node_lost}, finding: [stuck]}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {lose: {1: killed}, finding: [stuck]}
- advance: 10s
- expect: {lose: {2: preempted}, finding: [stuck]}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {}
