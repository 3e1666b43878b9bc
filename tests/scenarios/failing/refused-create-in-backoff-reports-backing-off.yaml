scenario: a create refused by the quota that waits for the next probe is reported as backing off, not as waiting for a response
about: FAIL-2, FAIL-3
config: {max_failures: 100, quota_retry: 10s, backoff_first: 30s}
groups: {default: {target: 2}}
steps:
- replies: {create: {times: 1, with: quota}}
- target: {default: 3}
- expect: {create: [1, 2, 3]}
- list: {}
- expect: {lose: {1: vanished, 2: vanished}}
- state: {default: {target: 3, counting: 1, unmet: [quota]}}
- advance: 10s
- expect: {}
- state: {default: {target: 3, counting: 1, unmet: [backing_off]}}
