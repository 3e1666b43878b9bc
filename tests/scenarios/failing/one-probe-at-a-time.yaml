scenario: no second probe is created while one is in progress, and after a late failure the next probe follows at once
about: FAIL-2; the wait runs from the last probe, not from its end
config: {max_failures: 100, backoff_first: 10s}
groups: {default: {target: 3}}
steps:
- list: {}
- advance: 10s
- expect: {create: [1, 2, 3, 4], lose: {1: vanished, 2: vanished, 3: vanished}}
- pods: {4: pending}
- advance: 5m
- expect: {}
- state: {default: {counting: 1, unmet: [backing_off, starting]}}
- pods: {4: {failed: {exit_code: 1}}}
- expect: {lose: {4: app_failed}, delete: [4], create: [5]}
- list: {}
- expect: {lose: {5: vanished}}
- wake: 40s
