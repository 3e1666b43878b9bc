scenario: a claim of another or an unknown storage class is not reused, regardless of size and age
about: CLAIM; same class
groups: {default: {target: 0, claims: {size: 1Gi, class: fast}}}
steps:
- claims: {slow: {size: 10Gi, class: slow}, none: {size: 10Gi}}
- advance: 1m
- claims: {slow: {size: 10Gi, class: slow}, none: {size: 10Gi}, fast: {size: 1Gi, class: fast}}
- target: {default: 2}
- expect: {create: [1, 2], reuse_claim: {1: fast}, create_claim: 1}
