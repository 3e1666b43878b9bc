scenario: creates forbidden by a policy are failures with their reason and are retried with backoff, and the refusal is a finding
about: FAIL-3 (rejected), FAIL-2, FAIL-1; fault 17 (SPARK-55075)
config: {rejection_retries: 0, max_failures: 2, backoff_after: 2, backoff_first: 30s}
groups: {default: {target: 0}}
steps:
- replies: {create: forbidden}
- target: {default: 1}
- advance: 1s
- expect: {create: [1, 2], lose: {1: {create_rejected: {reason: forbidden}}, 2: create_rejected}, finding: [refused]}
- advance: 30s
- expect: {create: [3], lose: {3: create_rejected}, halt: failure_budget}
- advance: 30m
- expect: {}
