scenario: with engine none, neither the replacement nor an old executor is deleted as excess while the replacement becomes healthy
about: ROLL, SHRINK-2, SHRINK-1
config: {engine: none, healthy_after: 2m, pending_protection: 60s}
groups: {default: {target: 1, roll: {every: 1h}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- advance: 1h
- expect: {create: [2]}
- pods: {2: {pending: {on_node: false}}}
- advance: 90s
- expect: {}
- pods: {2: running}
- advance: 119999ms
- expect: {}
- state: {default: {target: 1, counting: 2, running: 2}}
- advance: 1ms
- expect: {delete: [1]}
