scenario: unschedulable executors are replaced from the fallback, and if that is unschedulable too, one executor at a time retries the first template
about: NEXT; who has got a node stays
groups: {default: {target: 3, fallbacks: [{after: 2m}]}}
steps:
- expect_within: {create: [1, 2, 3], fallback: {}}
- pods: {1: running, 2: {pending: {on_node: false}}, 3: {pending: {on_node: false}}}
- engine: {registered: [1]}
- advance: 119999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2, 3], create: [4, 5], fallback: {4: 1, 5: 1}}
- pods: {2: gone, 3: gone, 4: {pending: {on_node: false}}, 5: {pending: {on_node: false}}}
- expect: {lose: {2: released, 3: released}}
- state: {default: {counting: 3, unmet: [waiting_for_schedule]}}
- advance: 119999ms
- expect: {}
- advance: 1ms
- expect: {delete: [4], create: [6], fallback: {}}
- pods: {4: gone, 6: {pending: {on_node: false}}}
- advance: 2m
- expect: {lose: {4: released}, delete: [6], create: [7], fallback: {7: 1}}
- pods: {6: gone, 7: {pending: {on_node: false}}}
- wake: 1m
- advance: 1m
- expect: {lose: {6: released}, delete: [5], create: [8], fallback: {}}
- pods: {5: gone, 8: running}
- engine: {registered: [8]}
- advance: 1m
- expect: {lose: {5: released}, delete: [7], create: [9], fallback: {}}
