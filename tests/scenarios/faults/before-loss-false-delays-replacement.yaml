scenario: with before_loss false, the replacement of a disrupted executor waits until that executor is gone
about: SPOT (before_loss), GROW-1 (waiting); ask 12, faults 73 and 89
config: {drain_timeout: 5m, max_failures: 0, backoff_after: 1}
groups: {default: {target: 2, before_loss: false}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- disrupt: {1: node_lost}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 1, unmet: [waiting_for_termination]}}
- engine: {drained: [1]}
- expect: {delete: [1]}
- pods: {1: {terminating: {grace: 30s}}}
- expect: {}
- pods: {1: gone}
- expect: {lose: {1: node_lost}, create: [3]}
