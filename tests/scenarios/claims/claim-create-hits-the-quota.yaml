scenario: a claim refused by the quota is retried after quota_retry and is not a failure, and its executor waits for it
about: CLAIM, FAIL-3
config: {quota_retry: 10s, quota_retry_max: 2m, max_failures: 0}
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- replies: {claim: {times: 1, with: quota}}
- target: {default: 1}
- expect: {create_claim: 1}
- state: {default: {target: 1, counting: 0, unmet: [quota]}}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {create_claim: 1, create: [1]}
