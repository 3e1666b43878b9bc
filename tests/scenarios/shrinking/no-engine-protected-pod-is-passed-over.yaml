scenario: without an engine, a running executor is removed at once if the only pending executor is still protected
about: SHRINK-2, SHRINK-1; the young pod lives on
config: {engine: none, pending_protection: 60s, start_timeout: never, healthy_after: 10s}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: {pending: {on_node: false}}}
- advance: 59999ms
- target: {default: 1}
- expect: {delete: [1]}
- pods: {1: gone}
- advance: 1h
- expect: {lose: {1: shrunk}}
- state: {default: {counting: 1, unmet: [waiting_for_schedule]}}
