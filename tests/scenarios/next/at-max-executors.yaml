scenario: when unschedulable executors take all slots under max_executors, one of them is deleted, and the trial is created once it is gone
about: NEXT, GROW-2
config: {max_executors: 2}
groups: {default: {target: 3, fallbacks: [{after: 1m}]}}
steps:
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 1m
- pods: {1: gone, 2: gone}
- expect_within: {create: [1, 2, 3, 4], fallback: {3: 1, 4: 1}}
- pods: {3: {pending: {on_node: false}}, 4: {pending: {on_node: false}}}
- advance: 1m
- expect: {delete: [3]}
- advance: 10s
- expect: {}
- pods: {3: gone}
- expect: {lose: {3: released}, create: [5], fallback: {}}
