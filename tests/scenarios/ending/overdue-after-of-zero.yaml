scenario: with overdue_after 0, a terminating pod without a grace period is overdue at once
about: END-1, SHRINK-2
config: {engine: none, overdue_after: 0s, stuck_after: 1h}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {kill: [1]}
- expect: {delete: [1], create: [2]}
- pods: {1: {terminating: {grace: 0s}}}
- expect: {lose: {1: killed}, finding: [stuck]}
