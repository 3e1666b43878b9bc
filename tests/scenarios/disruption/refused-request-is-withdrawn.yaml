scenario: a disrupted executor whose create had no effect is withdrawn without a notice, and its replacement gets the next id
about: SPOT, END-4, FAIL-3
config: {quota_retry: 10s}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: quota}}
- target: {default: 1}
- expect: {create: [1]}
- disrupt: {1: preempted}
- expect: {}
- state: {default: {target: 1, counting: 0, unmet: [quota]}}
- advance: 10s
- expect: {create: [2]}
