scenario: a claim name that turns out to be taken after an unclear create is abandoned too
about: CLAIM, GROW-3
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- replies: {claim: {times: 1, with: timeout}}
- target: {default: 1}
- replies: {claim: {times: 1, with: exists_other}}
- expect: {create_claim: 1}
- advance: 1s
- expect: {create: [1], create_claim: 2}
