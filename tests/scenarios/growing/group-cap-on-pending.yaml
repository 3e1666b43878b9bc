scenario: the group's pending cap counts requested, created and pending executors, and a slot is freed when one runs
about: GROW-2; a group without a cap goes on
config: {max_failures: 100}
groups: {a: {target: 4, max_pending: 2}, b: {target: 3}}
steps:
- expect: {create: {a: [1, 2], b: [3, 4, 5]}}
- state: {a: {target: 4, counting: 2, pending: 0, unmet: [pending_cap, waiting_for_schedule]}}
- pods: {1: {pending: {on_node: false}}, 2: pending}
- expect: {}
- state: {a: {counting: 2, pending: 2, unmet: [pending_cap, waiting_for_schedule, starting]}}
- pods: {2: running}
- expect: {create: {a: [6]}}
- replies: {create: silence}
- pods: {1: running}
- expect: {create: {a: [7]}}
- state: {a: {counting: 4, running: 2, in_flight: 1, unmet: [waiting_for_answer, waiting_for_schedule, waiting_for_registration]}}
