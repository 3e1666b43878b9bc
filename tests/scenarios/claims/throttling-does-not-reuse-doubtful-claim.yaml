scenario: a claim whose executor did not start is not reused just because the server throttles requests
about: CLAIM, GROW-4; another claim can be made after it
config: {start_timeout: 5m, max_failures: 10, backoff_after: 10}
groups: {default: {target: 0, replace: after_termination, claims: {size: 10Gi}}}
steps:
- claims: {old: {size: 10Gi, created: 2h ago}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: old}}
- pods: {1: {pending: {waiting: ContainerCreating}}}
- replies: {claim: {times: 1, with: {throttled: {retry_after: 5s}}}}
- advance: 5m
- pods: {1: gone}
- expect_within: {create: [], create_claim: 1}
- advance: 5s
- expect_within: {create: [2], create_claim: 1, reuse_claim: {}}
