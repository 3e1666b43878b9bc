scenario: the time that an executor was idle before it became excess counts too
about: SHRINK-2; nothing is done to an idle executor as long as it is wanted
config: {drain_timeout: 5m}
groups: {default: {target: 2, shrink: idle, idle_timeout: 60s}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [1, 2]}
- advance: 1h
- expect: {}
- target: {default: 1}
- expect_within: {delete: []}
- state: {default: {counting: 1, running: 2, unmet: []}}
