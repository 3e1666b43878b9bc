scenario: claims are created only for executors that the caps allow
about: CLAIM, GROW-2
config: {max_executors: 2}
groups: {default: {target: 5, max_pending: 1, claims: {size: 10Gi}}}
steps:
- expect: {create: [1], create_claim: 1}
- state: {default: {unmet: [pending_cap, waiting_for_schedule]}}
- pods: {1: running}
- expect: {create: [2], create_claim: 1}
- pods: {2: running}
- expect: {}
- state: {default: {unmet: [max_executors, waiting_for_registration]}}
