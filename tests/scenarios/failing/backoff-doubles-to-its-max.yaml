scenario: the first probe comes 30 s after the backoff begins, and the next ones after 1, 2, 4, 5 and 5 minutes
about: FAIL-2; min(backoff_first x 2^probes, backoff_max) since the last probe was asked for
config: {max_failures: 100}
groups: {default: {target: 5}}
steps:
- list: {}
- expect: {create: [1, 2, 3, 4, 5], lose: {1: vanished, 2: vanished, 3: vanished, 4: vanished, 5: vanished}}
- advance: 29999ms
- expect: {}
- advance: 1ms
- list: {}
- expect: {create: [6], lose: {6: vanished}}
- wake: 1m
- advance: 1m
- list: {}
- expect: {create: [7], lose: {7: vanished}}
- advance: 119999ms
- expect: {}
- advance: 1ms
- list: {}
- expect: {create: [8], lose: {8: vanished}}
- wake: 4m
- advance: 4m
- list: {}
- expect: {create: [9], lose: {9: vanished}}
- wake: 5m
- advance: 5m
- list: {}
- expect: {create: [10], lose: {10: vanished}}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {create: [11]}
- state: {default: {target: 5, counting: 1, unmet: [backing_off, waiting_for_schedule]}}
