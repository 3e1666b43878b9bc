scenario: for an hour, a fleet at its target sends no request except one listing per relist_every
about: SEE-4 (the API load of a quiet fleet); fault 13 (SPARK-36462, SPARK-33737)
config: {relist_every: 30m, watch_silence: 24h, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect_within: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {}
- advance: 30m
- expect: {list: 1}
- list: {1: running, 2: running}
- expect_within: {list: 0, create: [], delete: [], lose: {}}
- advance: 29m
- expect: {}
- advance: 1m
- expect: {list: 1}
