scenario: a pod that times out while the group is above its target reduces the excess, so no other executor is deleted for it
about: GROW-6, SHRINK-1
config: {pending_protection: 10m, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: {pending: {on_node: false}}, 2: pending}
- advance: 1m
- target: {default: 1}
- state: {default: {counting: 2, unmet: [waiting_for_schedule, starting, excess]}}
- pods: {2: {pending: {waiting: InvalidImageName}}}
- expect: {create: [1, 2], delete: [2]}
- state: {default: {counting: 1, unmet: [waiting_for_schedule]}}
- pods: {2: gone}
- expect: {lose: {2: start_failed}}
- advance: 8m
- expect: {}
