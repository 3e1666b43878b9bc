scenario: when the target falls, creates held by the quota are withdrawn without a notice, highest id first, and their numbers are not reused
about: SHRINK-2, END-4, FAIL-3, GROW-3; faults 69 and 93
config: {quota_retry: 10s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: quota}
- target: {default: 3}
- expect: {create: [1, 2, 3]}
- target: {default: 1}
- expect: {}
- replies: {create: ok}
- advance: 10s
- expect: {create: [1]}
- target: {default: 2}
- expect: {create: [4]}
- engine: {registered: [3]}
- expect: {refuse: [3]}
