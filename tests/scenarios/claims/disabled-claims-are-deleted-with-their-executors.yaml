scenario: when a group stops using claims, they are no longer listed and are deleted with their executors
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
