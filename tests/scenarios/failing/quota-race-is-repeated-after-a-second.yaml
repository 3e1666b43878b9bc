scenario: a Conflict on a create is a quota race, which is retried after 1 s with the same id and holds no group
about: FAIL-3; fault 70 (airflow#15097), no failure
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 2, with: quota_conflict}}
- target: {default: 1}
- expect: {create: [1]}
- wake: 1s
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {create: [1]}
- target: {default: 2}
- expect: {create: [2]}
- advance: 1s
- expect: {create: [1]}
- state: {default: {counting: 2, unmet: [waiting_for_schedule]}}
