scenario: listings that stay older than the last listing come from a lagging replica if newer data arrives between them
about: SEE-2. A cluster that has gone back gives out no revision that is new.
config: {relist_every: 1h, watch_silence: 90s, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: running, 2: running}
- list: {1: running, 2: running}
- expect_within: {create: [1, 2]}
- list: {revision: before 3, pods: {1: running}}
- advance: 89s
- pods: {1: running}
- advance: 1s
- list: {revision: before 3, pods: {1: running}}
- expect_within: {finding: [], lose: {}, create: []}
- advance: 89s
- list: {revision: before 3, pods: {1: running}}
- expect_within: {finding: [], lose: {}, create: []}
- state: {default: {counting: 2, running: 2}}
