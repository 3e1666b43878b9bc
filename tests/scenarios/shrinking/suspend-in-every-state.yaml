scenario: a suspension acts like removing all groups, draining running or registered executors and deleting the rest at once
about: SHRINK-4; 1 registered, 2 runs, 3 pends and is young, 4 was made, of two groups
config: {pending_protection: 60s, drain_timeout: 5m, start_timeout: never, register_timeout: never}
groups: {a: {target: 2}, b: {target: 2}}
steps:
- expect: {create: {a: [1, 2], b: [3, 4]}}
- pods: {1: running, 2: running, 3: {pending: {on_node: true}}}
- engine: {registered: [1]}
- suspend: true
- expect: {drain: [1, 2], delete: [3, 4]}
- state: {a: {target: 2, counting: 0, unmet: [suspended]}, b: {target: 2, counting: 0, unmet: [suspended]}}
- engine: {registered: [3]}
- expect: {refuse: [3]}
- engine: {drained: [1]}
- expect: {delete: [1]}
- pods: {1: gone, 3: gone, 4: gone}
- expect: {lose: {1: released, 3: released, 4: released}}
- advance: 5m
- expect: {delete: [2]}
