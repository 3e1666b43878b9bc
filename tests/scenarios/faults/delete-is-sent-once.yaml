scenario: a slowly terminating pod gets only one delete, up to the moment it becomes overdue
about: SEE-5, END-2, END-1 (overdue); fault 14 (SPARK-54197, SPARK-54198)
config: {overdue_after: 60s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 1}
- engine: {kill: [2]}
- expect: {delete: [2]}
- pods: {2: {terminating: {grace: 30s}}}
- advance: 45s
- pods: {2: {terminating: {grace: 30s, ready: false}}}
- advance: 44999ms
- expect: {}
- pods: {2: gone}
- expect: {lose: {2: killed}}
