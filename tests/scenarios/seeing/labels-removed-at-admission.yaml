scenario: a pod that is stored without its labels is deleted, and its group is held without a failure
about: SEE-4, FAIL-3. No other pod is created until the delete has succeeded, and then only one.
config: {quota_retry: 10s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: labels_removed, delete: forbidden}
- target: {default: 2}
- expect_within: {create: [1, 2], lose: {1: deleted_by_other, 2: deleted_by_other}, delete: [1, 2]}
- state: {default: {counting: 0, unmet: [not_permitted], reasons: [labels_changed]}}
- advance: 1m
- expect_within: {create: []}
- state: {default: {reasons: [labels_changed]}}
- replies: {create: silence, delete: ok}
- advance: 2m
- expect_within: {create: [3]}
- answer: {create: {3: ok}}
- expect_within: {create: [4]}
