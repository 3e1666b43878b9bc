scenario: with scale_down manual, a running executor that has not registered is not a scale-down victim
about: SHRINK-2; running is enough, even where a younger pending one is protected
config: {pending_protection: 60s, start_timeout: never, register_timeout: never}
groups: {default: {target: 2, scale_down: manual}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: {pending: {on_node: false}}}
- advance: 30s
- target: {default: 0}
- expect: {}
- advance: 30s
- expect: {delete: [2]}
- pods: {2: gone}
- advance: 30m
- expect: {lose: {2: shrunk}}
