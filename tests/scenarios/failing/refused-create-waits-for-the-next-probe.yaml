scenario: during a backoff, a create that the quota refused earlier is retried only as the probe
about: FAIL-2, FAIL-3, GROW-3; its quota hold of 10 s is over long before
config: {max_failures: 100, quota_retry: 10s, backoff_first: 30s}
groups: {default: {target: 2}}
steps:
- replies: {create: {times: 1, with: quota}}
- target: {default: 3}
- expect: {create: [1, 2, 3]}
- list: {}
- expect: {lose: {1: vanished, 2: vanished}}
- advance: 29999ms
- expect: {}
- state: {default: {target: 3, counting: 1, in_flight: 0}}
- advance: 1ms
- expect: {create: [3]}
- engine: {registered: [3]}
- expect: {create: [4, 5]}
