scenario: at shutdown, a claim whose create is unclear is deleted by name without retrying the create
about: CLAIM, LIVE-4, GROW-3; where it can't be made any more, the shutdown would never end
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- replies: {claim: {times: 1, with: timeout}}
- target: {default: 1}
- expect: {create_claim: 1}
- shutdown: delete
- advance: 1s
- expect: {delete_claim: 1}
