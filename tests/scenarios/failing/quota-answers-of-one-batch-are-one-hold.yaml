scenario: three quota refusals in one batch hold the group once, and all ids are kept and retried once the first succeeds
about: FAIL-3, GROW-3; new executors wait for the hold as well, other groups do not
config: {quota_retry: 10s, max_failures: 0, backoff_after: 1}
groups: {a: {target: 0}, b: {target: 0}}
steps:
- replies: {create: {times: 3, with: quota}}
- target: {a: 3}
- expect: {create: {a: [1, 2, 3]}}
- target: {a: 4, b: 2}
- expect: {create: {b: [4, 5]}}
- state: {a: {target: 4, counting: 3, in_flight: 0, unmet: [quota]}, b: {unmet: [waiting_for_schedule]}}
- wake: 10s
- replies: {create: {times: 1, with: quota}}
- advance: 10s
- expect: {create: {a: [1]}}
- advance: 20s
- expect: {create: {a: [1, 2, 3, 6]}}
