scenario: once claims are no longer configured, a shutdown does not wait for claims that it is not permitted to delete
about: CLAIM, LIVE-4. Whoever uses none may have given up the right to them.
groups: {default: {claims: {size: 10Gi}}}
steps:
- replies: {claim: timeout}
- target: {default: 1}
- target: {default: 0}
- replies: {claim: webhook}
- groups: {default: {}}
- advance: 1s
- expect_within: {delete_claim: 1}
- shutdown: delete
- finished: false
- advance: 1s
- list: {}
- finished: true
