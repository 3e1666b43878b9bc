scenario: from create to registration, the reasons are waiting_for_answer, waiting_for_schedule, starting and waiting_for_registration
about: GROW-1, GROW-4; each list is complete; fault 54
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 1}
- state: {default: {target: 1, counting: 1, pending: 0, in_flight: 1, unmet: [waiting_for_answer]}}
- answer: {create: {1: ok}}
- state: {default: {counting: 1, pending: 0, in_flight: 0, unmet: [waiting_for_schedule]}}
- pods: {1: {pending: {on_node: false}}}
- state: {default: {counting: 1, pending: 1, unmet: [waiting_for_schedule]}}
- pods: {1: {pending: {waiting: ContainerCreating}}}
- state: {default: {unmet: [starting]}}
- pods: {1: running}
- state: {default: {counting: 1, running: 1, unmet: [waiting_for_registration]}}
- engine: {registered: [1]}
- state: {default: {unmet: []}}
- target: {default: 0}
- state: {default: {target: 0, counting: 1, unmet: [excess]}}
- expect: {create: [1]}
