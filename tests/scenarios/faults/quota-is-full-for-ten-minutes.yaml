scenario: creates against a full quota are retried with backoff and the same id, and a success resets the backoff
about: FAIL-3 (quota), FAIL-1; fault 69 (airflow#35792)
config: {quota_retry: 10s, quota_retry_max: 60s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: quota}
- target: {default: 1}
- expect: {create: [1]}
- state: {default: {target: 1, unmet: [quota]}}
- wake: 10s
- advance: 10s
- expect: {create: [1]}
- wake: 20s
- advance: 20s
- expect: {create: [1]}
- wake: 40s
- advance: 40s
- expect: {create: [1]}
- wake: 60s
- advance: 59999ms
- expect: {}
- replies: {create: ok}
- advance: 1ms
- expect: {create: [1]}
- replies: {create: quota}
- target: {default: 2}
- expect: {create: [2]}
- wake: 10s
