scenario: the success of a create that was in flight before a quota refusal does not lift the group's hold
about: FAIL-3; the group is held for quota_retry whatever else is answered
config: {quota_retry: 10s, max_failures: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 2}
- expect: {create: [1, 2]}
- answer: {create: {1: quota}}
- answer: {create: {2: ok}}
- replies: {create: ok}
- state: {default: {counting: 2, unmet: [quota, waiting_for_schedule]}}
- target: {default: 3}
- expect: {}
- wake: 10s
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {create: [1, 3]}
