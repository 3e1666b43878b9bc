scenario: max_executors limits the number of executors at one time, not the total ever created
about: GROW-2 (max_executors), GROW-3; allocator suite (SPARK-53907), where the N-th id already fails for good
config: {max_executors: 2, max_failures: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- state: {default: {target: 3, counting: 2, unmet: [max_executors]}}
- wake: never
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- pods: {3: gone}
- expect: {lose: {3: deleted_by_other}, create: [4]}
- pods: {2: gone}
- expect: {lose: {2: deleted_by_other}, create: [5]}
