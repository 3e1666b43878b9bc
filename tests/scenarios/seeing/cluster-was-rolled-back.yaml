scenario: listings that stay older than the last listing for watch_silence are a finding, and the second of two that agree replaces the known state
about: SEE-2. A restored etcd. Until then nothing of them is applied; two that differ do not agree.
config: {relist_every: 1h, watch_silence: 90s, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: running, 2: running}
- list: {1: running, 2: running}
- expect_within: {create: [1, 2]}
- list: {revision: before 3, pods: {1: running}}
- advance: 89999ms
- list: {revision: before 3, pods: {1: running}}
- expect_within: {finding: [], lose: {}, create: []}
- advance: 1ms
- list: {revision: before 3, pods: {2: running}}
- expect_within: {finding: [revision_went_back], lose: {}, create: []}
- advance: 1m
- list: {revision: before 3, pods: {1: running}}
- expect_within: {finding: [], lose: {}, create: []}
- advance: 1m
- list: {revision: before 3, pods: {1: running}}
- expect_within: {finding: [], lose: {2: deleted_by_other}, create: [3]}
- state: {default: {counting: 2, running: 1}}
- pods: {revision: before 4, pods: {1: unknown}}
- state: {default: {counting: 2, running: 0}}
