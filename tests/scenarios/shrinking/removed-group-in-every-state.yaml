scenario: the executors of a removed group are released, and those neither registered nor running are deleted at once, even if protected
about: SHRINK-4, SHRINK-2; 1 registered, 2 runs, 3 is pending and young, 4 was made and not seen, and group b is untouched
config: {pending_protection: 60s, drain_timeout: 5m, start_timeout: never, register_timeout: never, stuck_after: 1h, max_deletes: {size: 1, every: 1h}}
groups: {a: {target: 4}, b: {target: 1}}
steps:
- expect: {create: {a: [1, 2, 3, 4], b: [5]}}
- pods: {1: running, 2: running, 3: {pending: {on_node: false}}, 5: running}
- engine: {registered: [1, 5]}
- remove_group: a
- expect: {drain: [1, 2], delete: [3, 4]}
- state: {a: {target: 0, counting: 0}, b: {counting: 1, unmet: []}}
- pods: {3: gone, 4: gone}
- expect: {lose: {3: released, 4: released}}
- engine: {drained: [1]}
- expect: {delete: [1]}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2]}
- pods: {1: gone, 2: gone}
- advance: 10m
- expect: {lose: {1: released, 2: released}}
