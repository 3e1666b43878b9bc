scenario: a shutdown with delete deletes all executors at once without a drain, and creates no more
about: LIVE-4, END-1, SHRINK-3; registered, running, draining, pending and young, created, unknown; max_deletes does not bound it
config: {pending_protection: 60s, drain_timeout: 5m, start_timeout: never, register_timeout: never, max_failures: 0, max_deletes: {size: 1, every: 1h}}
groups: {a: {target: 3}, b: {target: 3}}
steps:
- expect: {create: {a: [1, 2, 3], b: [4, 5, 6]}}
- pods: {1: running, 2: running, 3: running, 4: {pending: {on_node: false}}, 6: running}
- pods: {6: unknown}
- engine: {registered: [1, 3], release: [3]}
- expect: {drain: [3], create: {a: [7]}}
- shutdown: delete
- expect: {delete: [1, 2, 3, 4, 5, 6, 7]}
- engine: {registered: [2], drained: [3]}
- target: {a: 9}
- expect: {refuse: [2]}
- pods: {1: {failed: {exit_code: 143, deleting: true}}, 2: gone, 3: gone, 4: gone, 5: gone, 6: gone, 7: gone}
- expect: {lose: {1: killed, 2: killed, 3: killed, 4: killed, 5: killed, 6: killed, 7: killed}}
- advance: 1m
- expect: {}
