scenario: with max_pending_counts_queued, gated pods keep their slots in the fleet's max_pending
about: GROW-2
config: {max_pending: 2, max_pending_counts_queued: true}
groups: {default: {target: 5}}
steps:
- pods: {1: {pending: {on_node: false, waiting: Queued}}, 2: {pending: {on_node: false, waiting: Queued}}}
- expect: {create: [1, 2]}
- state: {default: {unmet: [fleet_pending_cap, waiting_for_schedule]}}
- pods: {1: running}
- expect: {create: [3]}
