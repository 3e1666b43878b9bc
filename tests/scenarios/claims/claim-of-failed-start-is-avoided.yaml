scenario: a claim whose executor did not start is not reused while another claim is available
about: >
  CLAIM, GROW-6; the volume of the oldest can't be attached, since its node is gone. The next executor gets another claim, and when
  no other is free, one is made. That one does no better, so it is not the claims, and both are used again.
config: {start_timeout: 5m, max_failures: 10, backoff_after: 10}
groups: {default: {target: 0, replace: after_termination, claims: {size: 10Gi}}}
steps:
- claims: {old: {size: 10Gi, created: 2h ago}, young: {size: 10Gi, created: 1h ago}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: old}}
- pods: {1: {pending: {waiting: ContainerCreating}}}
- advance: 5m
- pods: {1: gone}
- expect_within: {create: [2], reuse_claim: {2: young}}
- pods: {2: {pending: {waiting: ContainerCreating}}}
- advance: 5m
- pods: {2: gone}
- expect_within: {create: [3], create_claim: 1}
- pods: {3: {pending: {waiting: ContainerCreating}}}
- advance: 5m
- pods: {3: gone}
- expect_within: {create: [4], reuse_claim: {4: old}}
