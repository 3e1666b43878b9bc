scenario: a pending executor of the first batch delays neither the second batch nor the third
about: GROW-4, GROW-2; allocator suite (SPARK-33262), Spark wanted all of a batch to run first
config: {ramp: {fixed: {size: 5, every: 1s}}, max_failures: 100}
groups: {default: {target: 12}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: {pending: {on_node: false}}}
- engine: {registered: [1, 2, 3, 4]}
- expect: {}
- advance: 1s
- expect: {create: [6, 7, 8, 9, 10]}
- pods: {6: running, 7: running, 8: running, 9: running, 10: running}
- engine: {registered: [6, 7, 8, 9, 10]}
- advance: 1s
- expect: {create: [11, 12]}
- state: {default: {counting: 12, running: 9, pending: 1}}
