scenario: without a replacement, a displaced worker is told to stop after busy_timeout
about: MOVE
groups: {default: {target: 2, self_reporting: true, busy_timeout: 5m}}
service: {}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: busy}, 2: {state: idle}}
- advance: 1m
- pods: {1: {running: {worker: {displaced: true}}}}
- expect: {create: [3]}
- pods: {3: {pending: {on_node: false}}}
- advance: 299s
- expect: {}
- advance: 1s
- expect: {drain: [1]}
- advance: 5m
- expect: {delete: [1]}
