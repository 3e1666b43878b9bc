scenario: of three executors created at once, two each take a free claim and the third gets a new claim
about: CLAIM; a claim is held by the executor in flight
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- advance: 1s
- claims: {data-1: {size: 10Gi}, data-2: {size: 10Gi}}
- replies: {create: silence}
- target: {default: 3}
- expect: {create: [1, 2, 3], reuse_claim: {1: data-1, 2: data-2}, create_claim: 1}
