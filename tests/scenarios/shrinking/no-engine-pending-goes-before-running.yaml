scenario: without an engine, a young pending executor is removed before a running one
about: SHRINK-1, SHRINK-2; on a full cluster, the other order could leave no executor running
config: {engine: none, pending_protection: 60s, start_timeout: never, healthy_after: 10s}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: {pending: {on_node: false}}}
- advance: 59999ms
- target: {default: 1}
- expect: {delete: [2]}
- pods: {2: gone}
- advance: 1h
- expect: {lose: {2: shrunk}}
- state: {default: {counting: 1, unmet: []}}
