scenario: a free claim of exactly the required size is reused, while an older claim that is one byte smaller is not
about: CLAIM; same or larger size
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {small: {size: "10737418239"}}
- advance: 1m
- claims: {small: {size: "10737418239"}, exact: {size: 10Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: exact}}
- target: {default: 2}
- expect: {create: [2], create_claim: 1}
