scenario: a create refused by the quota keeps its claim, is retried with it, and frees it when withdrawn
about: CLAIM, FAIL-3, END-4
config: {quota_retry: 10s, quota_retry_max: 2m}
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- replies: {create: {times: 2, with: quota}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- advance: 10s
- expect: {create: [1], reuse_claim: {1: data-1}}
- target: {default: 0}
- expect: {}
- advance: 20s
- target: {default: 1}
- expect: {create: [2], reuse_claim: {2: data-1}}
