scenario: a conflict on the quota object is retried after a second with the same id, and is not a failure
about: FAIL-3 (quota race); fault 70 (airflow#15097, airflow#54777)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 2, with: quota_conflict}}
- target: {default: 2}
- expect: {create: [1, 2]}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- state: {default: {target: 2, counting: 2, running: 2}}
