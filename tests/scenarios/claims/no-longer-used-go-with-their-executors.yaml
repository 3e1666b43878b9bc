scenario: where a group stops using claims, no listing shows them any more, and they go with their executors
about: CLAIM
groups: {default: {target: 1, claims: {size: 10Gi}}}
steps:
- expect: {create: [1], create_claim: 1}
- pods: {1: running}
- groups: {default: {}}
- advance: 1ms
- list: {1: running}
- expect: {delete_claim: 0}
- pods: {1: gone}
- expect_within: {delete_claim: 1}
