scenario: a terminating pod whose grace period is shortened becomes overdue by the new period
about: END-1 (overdue); A6 (long grace, stuck terminating), and faults 47 and 66
config: {overdue_after: 60s, max_failures: 0, backoff_after: 1, register_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- pods: {1: {terminating: {grace: 300s}}}
- expect: {create: [2]}
- advance: 200s
- pods: {1: {terminating: {grace: 30s}}}
- advance: 90s
- expect: {lose: {1: node_lost}, finding: [stuck]}
