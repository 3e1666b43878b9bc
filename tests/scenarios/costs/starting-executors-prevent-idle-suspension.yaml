scenario: a fleet whose executors are all still starting is never suspended for idleness, but a fleet with idle executors is
about: COST. With none of them there may be work that waits.
config: {max_idle: 10m, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}}
- advance: 3h
- expect: {}
- pods: {1: running}
- engine: {registered: [1], idle: [1]}
- advance: 10m
- expect: {drain: [1], delete: [2]}
