scenario: a pool deletes a used claim, even if an earlier driver created it, and its next executor gets a new one
about: POOL, CLAIM. The volume may have the files of the user who hired the previous executor.
groups: {default: {target: 0, pool: true, claims: {size: 10Gi, class: fast}}}
steps:
- claims: {data-1: {group: default, size: 10Gi, class: fast}}
- expect_within: {delete_claim: 1}
- target: {default: 1}
- expect: {create: [1], create_claim: 1}
