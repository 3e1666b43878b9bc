scenario: a second quota refusal holds the group twice as long, and affects only that group
about: FAIL-3
config: {quota_retry: 5s, quota_retry_max: 8s, max_failures: 0, backoff_after: 1}
groups: {a: {target: 0}, b: {target: 0}}
steps:
- replies: {create: {times: 2, with: quota}}
- target: {a: 1}
- advance: 5s
- expect: {create: {a: [1]}}
- wake: 8s
- target: {b: 1}
- expect: {create: {b: [2]}}
- advance: 7999ms
- expect: {}
- advance: 1ms
- expect: {create: {a: [1]}}
