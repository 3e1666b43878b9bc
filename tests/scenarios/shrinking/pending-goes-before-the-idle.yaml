scenario: pending pods are removed before an idle executor, the unprotected one first
about: SHRINK-1, SHRINK-2; one at a time, as many as are in excess
config: {pending_protection: 60s, start_timeout: never, drain_timeout: 5m}
groups: {default: {target: 3, shrink: idle, idle_timeout: 60s}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: {pending: {on_node: true}}}
- engine: {registered: [1, 2], idle: [1]}
- advance: 2m
- target: {default: 4}
- expect: {create: [4]}
- pods: {4: {pending: {on_node: false}}}
- target: {default: 3}
- expect: {delete: [3]}
- target: {default: 2}
- expect: {delete: [4]}
- target: {default: 1}
- expect: {drain: [1]}
- advance: 1h
- expect_within: {delete: [1], drain: []}
- state: {default: {target: 1, counting: 1}}
