scenario: the create of a nonexistent claim is not retried when no executor needs it
about: CLAIM, FAIL-3. Each refused repeat would hold the group for longer.
groups: {default: {claims: {size: 10Gi}}}
steps:
- replies: {claim: timeout}
- target: {default: 1}
- replies: {claim: quota}
- advance: 1s
- target: {default: 0}
- advance: 5s
- expect_within: {}
- list: {}
- advance: 10s
- expect: {create_claim: 0, delete_claim: 0}
