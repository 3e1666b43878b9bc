scenario: a probe refused by the quota remains the only probe, is held for quota_retry and keeps its id
about: FAIL-2, FAIL-3
config: {max_failures: 100}
groups: {default: {target: 2}}
steps:
- list: {}
- expect: {create: [1, 2], lose: {1: vanished, 2: vanished}}
- replies: {create: {times: 2, with: quota}}
- advance: 30s
- expect: {create: [3]}
- state: {default: {counting: 1, unmet: [quota]}}
- advance: 10s
- expect: {create: [3]}
- advance: 20s
- expect: {create: [3]}
- state: {default: {counting: 1, unmet: [backing_off, waiting_for_schedule]}}
- advance: 5m
- expect: {}
- engine: {registered: [3]}
- expect: {create: [4]}
