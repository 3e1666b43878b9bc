scenario: a group whose executors are all queued keeps them queued, and its minimum timeout starts when the first is admitted
about: GANG
groups: {default: {target: 2, minimum: 2, minimum_timeout: 10m}}
steps:
- pods: {1: {pending: {on_node: false, waiting: Queued}}, 2: {pending: {on_node: false, waiting: Queued}}}
- advance: 240h
- expect: {create: [1, 2]}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 599999ms
- expect: {}
- advance: 1ms
- expect: {drain: [1], delete: [2]}
