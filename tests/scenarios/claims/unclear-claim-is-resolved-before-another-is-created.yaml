scenario: an unclear claim create is retried under the same name, even after a refusal, and no second claim is created
about: CLAIM; a refusal of the repeat says nothing of the unclear try before it
config: {max_failures: 100, quota_retry: 10s}
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- replies: {claim: {times: 1, with: timeout}}
- target: {default: 1}
- replies: {claim: {times: 1, with: quota}}
- advance: 1s
- replies: {claim: ok}
- advance: 30s
- expect: {create_claim: 1, create: [1]}
