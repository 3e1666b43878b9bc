scenario: a create with an unclear result holds its claim and is retried with the same claim
about: CLAIM, GROW-3
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- replies: {create: {times: 1, with: timeout}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- target: {default: 2}
- expect: {create: [2], create_claim: 1}
- advance: 1s
- expect: {create: [1], reuse_claim: {1: data-1}}
- target: {default: 3}
- expect: {create: [3], create_claim: 1}
