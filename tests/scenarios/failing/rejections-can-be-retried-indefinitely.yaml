scenario: without a limit on retries, a long denial causes no halt or backoff, and the group recovers within a second
about: FAIL-3
config: {rejection_retries: none, max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: invalid}
- target: {default: 1}
- advance: 10m
- expect_within: {delete: []}
- replies: {create: ok}
- advance: 1s
- expect: {create: [602]}
