scenario: a rejected create leaves its claim free for the next executor
about: CLAIM, FAIL-3
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- replies: {create: {times: 1, with: invalid}}
- target: {default: 1}
- advance: 1s
- expect: {create: [1, 2], lose: {1: create_rejected}, reuse_claim: {1: data-1, 2: data-1}}
