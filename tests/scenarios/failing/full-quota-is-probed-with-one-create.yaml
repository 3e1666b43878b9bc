scenario: a full quota is probed with one create at a time, and each success allows one more in flight
about: FAIL-3
config: {quota_retry: 1s, quota_retry_max: 1s}
groups: {default: {target: 0}}
steps:
- replies: {create: quota}
- target: {default: 8}
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8]}
- advance: 1s
- expect: {create: [1]}
- replies: {create: silence}
- advance: 1s
- expect: {create: [1]}
- state: {default: {reasons: [quota, waiting_for_answer]}}
- answer: {create: {1: ok}}
- expect: {create: [2, 3]}
- answer: {create: {2: ok, 3: ok}}
- expect: {create: [4, 5, 6, 7]}
