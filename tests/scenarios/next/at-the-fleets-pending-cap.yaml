scenario: when unschedulable executors take all slots under the fleet's max_pending, one of them yields to a trial
about: NEXT, GROW-2
config: {max_pending: 2}
groups: {default: {target: 3, fallbacks: [{after: 1m}]}}
steps:
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 1m
- expect_within: {create: [1, 2, 3, 4], fallback: {3: 1, 4: 1}}
- pods: {1: gone, 2: gone, 3: {pending: {on_node: false}}, 4: {pending: {on_node: false}}}
- advance: 1m
- expect: {lose: {1: released, 2: released}, delete: [3], create: [5], fallback: {}}
