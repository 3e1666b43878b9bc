scenario: executors that ended while no watch was open are found by the listing, reported with their causes and cleaned up
about: SEE-4, END-1, END-2; fault 44 (FLINK-19289)
config: {watch_silence: 90s, max_failures: 100, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect_within: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- watch: silent
- pods: {1: {failed: {exit_code: 9}}, 2: gone}
- advance: 89999ms
- expect: {}
- advance: 1ms
- expect_within: {list: 1, lose: {}, delete: []}
- list: {1: {failed: {exit_code: 9}}, 3: running}
- expect_within: {lose: {1: {app_failed: {exit_code: 9}}, 2: deleted_by_other}, delete: [1], create: [4, 5]}
