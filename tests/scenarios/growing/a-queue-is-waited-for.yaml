scenario: queued executors wait without limit, and their start timeout begins when they are scheduled
about: GROW-6, GROW-2; they count as pending
groups: {default: {target: 3, max_pending: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {pending: {on_node: false, waiting: Queued}}, 2: {pending: {on_node: false, waiting: Queued}}}
- state: {default: {counting: 2, pending: 2, unmet: [pending_cap, waiting_for_schedule]}}
- advance: 240h
- expect: {}
- wake: never
- pods: {1: pending}
- advance: 599999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1], create: [3]}
