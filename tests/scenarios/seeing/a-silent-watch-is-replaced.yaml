scenario: a watch that is silent for exactly watch_silence is replaced after a relist, and a watch that delivered in time is not
about: SEE-4. Fault 77, a half-dead connection. An event just before the limit sets the clock anew.
config: {watch_silence: 90s, relist_every: 1h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect_within: {create: [1], watch: 0, list: 0}
- advance: 89999ms
- pods: {1: running}
- advance: 89999ms
- expect: {}
- watch: silent
- pods: {1: {failed: {exit_code: 1}}}
- expect: {}
- advance: 1ms
- expect_within: {list: 1, lose: {}}
- list: {1: {failed: {exit_code: 1}}}
- expect_within: {lose: {1: {app_failed: {exit_code: 1}}}, delete: [1], create: [2], list: 0}
- pods: {2: {failed: {exit_code: 2}}}
- expect_within: {lose: {2: {app_failed: {exit_code: 2}}}, delete: [2], create: [3]}
