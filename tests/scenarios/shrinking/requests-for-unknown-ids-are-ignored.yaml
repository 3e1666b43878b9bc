scenario: a release, a kill or a drain for an id that never existed or has ended affects no executor
about: SHRINK-2, END-1; 1 has ended and its pod is still there
config: {max_failures: 10, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- target: {default: 0}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1]}
- engine: {release: [1, 7, "5-5"], kill: [1, 8], drained: [1, 9], failed: {1: late, 6: never}, idle: [1, 7], busy: [1, 7]}
- expect_within: {delete: [], drain: [], lose: {}, create: [], refuse: []}
- pods: {1: gone}
- advance: 10m
- expect_within: {delete: [], drain: [], lose: {}, create: [], refuse: []}
