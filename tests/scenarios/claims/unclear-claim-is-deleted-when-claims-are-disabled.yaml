scenario: once its group stops using claims, a claim whose create is unclear is deleted, not retried
about: CLAIM, LIVE-4. Nobody can make it any more, so a shutdown would wait for its repeats for ever.
groups: {default: {claims: {size: 10Gi}}}
steps:
- replies: {claim: {times: 1, with: timeout}}
- target: {default: 1}
- groups: {default: {}}
- expect_within: {create_claim: 1, delete_claim: 0}
- advance: 1s
- expect_within: {create_claim: 0, delete_claim: 1}
