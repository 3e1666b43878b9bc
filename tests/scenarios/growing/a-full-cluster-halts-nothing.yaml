scenario: in a cluster that is full for two hours, no executor times out, the fleet does not halt, and all start when capacity is available
about: GROW-6, FAIL-1; all by the defaults, and beside one that runs
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: {pending: {on_node: false}}, 3: {pending: {on_node: false}}, 4: {pending: {on_node: false}}}
- engine: {registered: [1]}
- wake: never
- advance: 2h
- expect: {}
- state: {default: {target: 4, counting: 4, unmet: [waiting_for_schedule]}}
- pods: {2: pending, 3: pending, 4: pending}
- pods: {2: running, 3: running, 4: running}
- engine: {registered: [2, 3, 4]}
- expect: {}
- state: {default: {unmet: []}}
