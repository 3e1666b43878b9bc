scenario: an unregistered pod in phase Unknown is not a scale-down victim, however old it is
about: SHRINK-1, SHRINK-2; victims are created or pending, and an unknown one may well be at work
config: {pending_protection: 60s, start_timeout: never, register_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {pending: {on_node: true}}, 2: running}
- pods: {2: unknown}
- advance: 2m
- target: {default: 0}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
- advance: 1h
- expect: {}
- state: {default: {target: 0, counting: 1, unmet: [excess, waiting_for_registration]}}
