scenario: a backoff continues across a crash, and its probe comes 30 s after the backoff began
about: FAIL-2, LIVE-2
config: {max_failures: 100}
groups: {default: {target: 2}}
steps:
- list: {}
- expect: {create: [1, 2], lose: {1: vanished, 2: vanished}}
- advance: 10s
- crash: {list: {}}
- expect: {}
- state: {default: {target: 2, counting: 0, unmet: [backing_off]}}
- wake: 20s
- advance: 19999ms
- expect: {}
- advance: 1ms
- expect: {create: ["2-1"]}
