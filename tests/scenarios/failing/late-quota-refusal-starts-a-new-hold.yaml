scenario: a quota refusal that arrives after an earlier hold has ended holds the group again
about: FAIL-3
config: {quota_retry: 10s, max_failures: 0, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 2}
- expect: {create: [1, 2]}
- answer: {create: {1: quota}}
- advance: 15s
- expect: {}
- answer: {create: {2: quota}}
- state: {default: {counting: 2, in_flight: 0, unmet: [quota]}}
- advance: 19999ms
- expect: {}
- advance: 1ms
- expect: {create: [1]}
