scenario: raising a target shortly before the idle suspension restarts max_idle
about: COST. Who asks for more has work for them.
config: {max_idle: 30m, start_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], idle: [1]}
- advance: 29m
- target: {default: 3}
- expect: {create: [2, 3]}
- pods: {2: {pending: {on_node: false}}, 3: {pending: {on_node: false}}}
- advance: 29m
- expect: {}
- target: {default: 2}
- expect: {delete: [3]}
- pods: {3: gone}
- advance: 1m
- expect: {drain: [1], delete: [2], lose: {3: shrunk}}
