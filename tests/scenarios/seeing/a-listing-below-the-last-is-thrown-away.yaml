scenario: a listing older than the previous listing is discarded and retried with backoff
about: SEE-2, SEE-4. Faults 12 and 90, a lagging API server. It is asked for again after 1 s, then after 2 s.
config: {relist_every: 1h, watch_silence: 1h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect_within: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- list: {1: running, 2: running}
- expect: {}
- list: {revision: before 4, pods: {2: {failed: {exit_code: 1}}}}
- expect: {}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {list: 1}
- list: {revision: before 4, pods: {2: running}}
- advance: 1999ms
- expect: {}
- advance: 1ms
- expect: {list: 1}
- state: {default: {counting: 2, running: 2}}
- list: {2: running}
- expect: {lose: {1: deleted_by_other}, create: [3]}
- advance: 10s
- expect: {}
