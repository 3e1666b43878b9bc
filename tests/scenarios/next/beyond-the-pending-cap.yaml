scenario: when a queue has admitted more pods than max_pending allows, one executor at a time yields its slot to a trial
about: NEXT, GROW-2; those in a queue don't count for the fleet
config: {max_pending: 2}
groups: {default: {target: 4, fallbacks: [{after: 1m}]}}
steps:
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 1m
- pods: {1: gone, 2: gone, 3: {pending: {on_node: false, waiting: Queued}}, 4: {pending: {on_node: false, waiting: Queued}}}
- pods: {5: {pending: {on_node: false, waiting: Queued}}, 6: {pending: {on_node: false, waiting: Queued}}}
- expect_within: {create: [1, 2, 3, 4, 5, 6], fallback: {3: 1, 4: 1, 5: 1, 6: 1}}
- pods: {3: {pending: {on_node: false}}, 4: {pending: {on_node: false}}, 5: {pending: {on_node: false}}, 6: {pending: {on_node: false}}}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {delete: [3], create: [7], fallback: {}}
- pods: {3: gone, 7: {pending: {on_node: false}}}
- advance: 1m
- expect: {lose: {3: released}, delete: [7]}
