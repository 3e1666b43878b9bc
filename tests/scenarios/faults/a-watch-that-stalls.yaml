scenario: a watch that is silent for watch_silence is abandoned, and a listing recovers the missed changes
about: SEE-4 (watch_silence); faults 75 and 77 (kubespawner#209, kars#456)
config: {watch_idle_timeout: 90s, relist_every: never, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect_within: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 80s
- pods: {1: {running: {ready: false}}}
- watch: silent
- pods: {2: gone}
- advance: 89999ms
- expect: {}
- advance: 1ms
- expect_within: {list: 1, create: [], lose: {}}
- list: {1: running}
- expect_within: {lose: {2: deleted_by_other}, create: [3], watch: 1}
