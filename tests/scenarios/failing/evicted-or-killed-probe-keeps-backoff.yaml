scenario: an evicted or killed probe does not change the backoff, and the next probe is created on schedule
about: FAIL-2, END-4; its turn is that after one probe more
config: {max_failures: 100}
groups: {default: {target: 2}}
steps:
- list: {}
- advance: 30s
- expect: {create: [1, 2, 3], lose: {1: vanished, 2: vanished}}
- pods: {3: {failed: {reason: Evicted}}}
- pods: {3: gone}
- expect: {lose: {3: evicted}, delete: [3]}
- state: {default: {counting: 0, unmet: [backing_off]}}
- wake: 1m
- advance: 1m
- expect: {create: [4]}
- pods: {4: pending}
- engine: {kill: [4]}
- pods: {4: gone}
- expect: {delete: [4], lose: {4: killed}}
- wake: 2m
- advance: 2m
- engine: {registered: [5]}
- expect: {create: [5, 6]}
