scenario: a listing started before the suspicious listing does not count as its confirmation
about: SHRINK-5; only one started after it is believed
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 10}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- advance: 1m
- list: {}
- expect: {finding: [suspicious_loss]}
- list: {started: 10s ago, pods: {}}
- expect: {}
- state: {default: {counting: 10}}
- advance: 10s
- list: {}
- expect_within: {create: [11, 12, 13, 14, 15, 16, 17, 18, 19, 20]}
