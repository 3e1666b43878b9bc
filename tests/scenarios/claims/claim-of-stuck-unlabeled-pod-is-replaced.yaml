scenario: an unlabeled pod that outlasts its delete stops holding its group, and its claim is replaced
about: CLAIM, SEE-4. A finalizer can keep the pod forever, so every delete succeeds and none reports it gone.
config: {stuck_after: 5m}
groups: {default: {target: 0, claims: {size: 10Gi, wait: true}}}
steps:
- claims: {data-1: {size: 10Gi}}
- replies: {create: labels_removed}
- target: {default: 1}
- expect_within: {create: [1], reuse_claim: {1: data-1}, lose: {1: deleted_by_other}, delete: [1]}
- replies: {create: ok}
- advance: 299s
- expect_within: {create: [], delete_claim: 0}
- advance: 1m
- expect_within: {delete_claim: 1, create_claim: 1, create: [2]}
- advance: 10m
- expect_within: {delete: []}
