scenario: the next incarnation finds and uses a claim whose create got no response before a crash
about: CLAIM, LIVE-2
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- replies: {claim: lost}
- target: {default: 1}
- expect: {create_claim: 1}
- replies: {claim: ok}
- crash: {list: {}}
- expect_within: {create: [1], create_claim: 0}
