scenario: executors that the engine reports idle but whose pods are gone do not count toward the target
about: GROW-5, END-1, SHRINK-2; fault 60 (duckgres#467)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 2, shrink: idle, idle_timeout: 60s}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [1, 2]}
- list: {}
- expect: {lose: {1: deleted_by_other, 2: deleted_by_other}, create: [3, 4]}
- engine: {idle: [1, 2]}
- advance: 10m
- expect: {}
- state: {default: {target: 2, counting: 2}}
