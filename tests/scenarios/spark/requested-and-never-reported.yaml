scenario: a created executor whose pod never appears is detected by the relist, not by a timeout
about: GROW-5, SEE-4, FAIL-1; allocator suite, where Spark waits for 600 s and deletes it
config: {relist_every: 5m, watch_silence: 1h, max_failures: 100, backoff_after: 100, start_timeout: 10m}
groups: {default: {target: 1}}
steps:
- expect_within: {create: [1]}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {list: 1}
- list: {}
- expect_within: {lose: {1: vanished}, create: [2], delete: []}
- state: {default: {target: 1, counting: 1}}
