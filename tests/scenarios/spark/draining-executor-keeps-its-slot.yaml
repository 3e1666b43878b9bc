scenario: a draining executor no longer counts, but its slot under max_executors is free only when it is gone
about: GROW-2 (max_executors), GROW-1, SHRINK-2; allocator suite (SPARK-53907)
config: {max_executors: 2, drain_timeout: 5m, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- engine: {release: [1]}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 1, unmet: [max_executors]}}
- engine: {drained: [1]}
- expect: {delete: [1]}
- pods: {1: terminating}
- expect: {}
- pods: {1: gone}
- expect: {lose: {1: released}, create: [3]}
