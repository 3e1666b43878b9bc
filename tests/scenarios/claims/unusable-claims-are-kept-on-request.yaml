scenario: with keep_unusable, a free claim that is too small is kept, and is reused once it fits again
about: CLAIM; its data may still be needed
groups: {default: {target: 0, claims: {size: 20Gi, keep_unusable: true}}}
steps:
- claims: {small: {size: 10Gi}}
- advance: 1m
- expect_within: {delete_claim: 0}
- groups: {default: {claims: {size: 10Gi}}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: small}, delete_claim: 0}
