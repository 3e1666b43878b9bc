scenario: an idle executor stays in a group that scales down only on request, even if another group scales down idle executors
about: SHRINK-2; shrink is a group's own key, asked is its default
config: {drain_timeout: 5m}
groups: {a: {target: 1, scale_down: manual}, b: {target: 1, shrink: idle, idle_timeout: 10s}}
steps:
- expect: {create: {a: [1], b: [2]}}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [1, 2]}
- target: {a: 0, b: 0}
- advance: 1h
- expect_within: {drain: [2], delete: [2]}
- state: {a: {counting: 1, unmet: [excess]}, b: {counting: 0}}
