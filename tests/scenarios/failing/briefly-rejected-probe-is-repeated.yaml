scenario: a probe whose name is taken, or that is briefly denied, does not lengthen the backoff
about: FAIL-2, FAIL-3, GROW-3
config: {backoff_after: 1, backoff_first: 30s, max_failures: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: failed}
- expect_within: {create: [1]}
- replies: {create: {times: 1, with: invalid}}
- advance: 30s
- expect: {create: [2], lose: {2: create_rejected}}
- replies: {create: {times: 1, with: exists_other}}
- advance: 1s
- expect: {create: [3, 4], lose: {3: create_rejected}, finding: [name_taken]}
- pods: {4: failed}
- wake: 1m
