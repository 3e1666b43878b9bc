scenario: queued pods do not take slots under the fleet's max_pending from other groups
about: GROW-2
config: {max_pending: 2}
groups: {a: {target: 2}, b: {target: 0}}
steps:
- pods: {1: {pending: {on_node: false, waiting: Queued}}, 2: {pending: {on_node: false, waiting: Queued}}}
- target: {b: 3}
- expect: {create: {a: [1, 2], b: [3, 4]}}
- state: {b: {unmet: [fleet_pending_cap, waiting_for_schedule]}}
