scenario: idle executors of one group lead to a suspension only after another group's executors have arrived too
about: COST. There may be work that only these can do.
config: {max_idle: 10m, start_timeout: never}
groups: {a: {target: 1}, b: {target: 1}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: {pending: {on_node: false}}}
- engine: {registered: [1], idle: [1]}
- advance: 3h
- expect: {}
- pods: {2: running}
- engine: {registered: [2], idle: [2]}
- advance: 599s
- expect: {}
- advance: 1s
- expect: {drain: [1, 2]}
