scenario: a create that was unclear when the lease was lost holds its claim until a listing shows that it had no effect
about: CLAIM, LIVE-1, GROW-3
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- replies: {create: {times: 1, with: timeout}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- lease: lost
- advance: 10s
- expect: {}
- lease: won
- expect: {}
- list: {}
- expect: {create: [1], reuse_claim: {1: data-1}}
