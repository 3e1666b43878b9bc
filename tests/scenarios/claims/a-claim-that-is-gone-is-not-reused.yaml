scenario: a free claim that is missing from a listing is not reused
about: CLAIM, SEE-2
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}, data-2: {size: 10Gi}}
- advance: 1m
- claims: {data-2: {size: 10Gi}}
- target: {default: 2}
- expect: {create: [1, 2], reuse_claim: {1: data-2}, create_claim: 1}
