scenario: a free claim of another storage class is deleted, while a larger claim of the right class is kept
about: CLAIM; no executor can use it
groups: {default: {target: 0, claims: {size: 1Gi, storage_class: fast}}}
steps:
- claims: {slow: {size: 10Gi, class: slow}, fast: {size: 10Gi, class: fast}}
- expect_within: {delete_claim: 1}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: fast}, delete_claim: 0}
