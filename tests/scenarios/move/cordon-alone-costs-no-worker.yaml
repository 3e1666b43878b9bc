scenario: a displaced worker stays while its replacement has no node, and busy_timeout limits only its drain
about: MOVE
groups: {default: {target: 1, self_reporting: true, busy_timeout: 5m}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: running}
- work: {1: {state: busy}}
- pods: {1: {running: {worker: {displaced: true}}}}
- expect: {create: [2]}
- pods: {2: {pending: {on_node: false}}}
- advance: 1h
- expect: {}
- pods: {2: running}
- work: {2: {state: idle}}
- expect: {drain: [1]}
- advance: 5m
- expect: {delete: [1]}
