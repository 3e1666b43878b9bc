scenario: among pods created at the same time, the pod with the highest id is deleted first
about: SHRINK-1, GROW-1; victims no longer count, so no more than the excess are taken
config: {pending_protection: 60s, start_timeout: 10m}
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}, 3: {pending: {on_node: false}}, 4: {pending: {on_node: false}}}
- advance: 60s
- target: {default: 2}
- expect: {delete: [3, 4]}
- advance: 1m
- expect: {}
- state: {default: {target: 2, counting: 2, unmet: [waiting_for_schedule]}}
- target: {default: 3}
- expect: {create: [5]}
- pods: {3: gone, 4: gone}
- expect: {lose: {3: shrunk, 4: shrunk}}
