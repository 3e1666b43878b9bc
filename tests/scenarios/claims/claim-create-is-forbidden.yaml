scenario: a forbidden claim create is a finding, not a failure, and is retried later
about: CLAIM, FAIL-3
config: {quota_retry: 10s, max_failures: 0}
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- replies: {claim: forbidden}
- target: {default: 1}
- expect: {create_claim: 1, finding: [refused]}
- state: {default: {target: 1, counting: 0, unmet: [not_permitted]}}
- replies: {claim: ok}
- advance: 10s
- expect: {create_claim: 1, create: [1]}
