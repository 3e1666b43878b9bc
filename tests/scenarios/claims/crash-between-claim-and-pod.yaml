scenario: after a crash, the next incarnation uses the claim of a pod create that never arrived, and creates no second claim
about: CLAIM, LIVE-2
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- replies: {create: silence}
- target: {default: 1}
- expect: {create: [1], create_claim: 1}
- replies: {create: ok}
- crash: {list: {}}
- expect_within: {create: [1], create_claim: 0}
- state: {default: {target: 1, counting: 1}}
