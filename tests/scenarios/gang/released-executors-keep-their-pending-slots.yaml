scenario: the pending executors of a released gang keep their slots until their deletes are issued
about: GANG, GROW-2. Otherwise another group would take the fleet above max_pending.
config: {max_pending: 3, max_concurrent_creates: 1, request_timeout: 1h}
groups: {a: {target: 3, minimum: 3, minimum_timeout: 1m}, b: {target: 0}}
steps:
- pods: {1: {pending: {on_node: false}}, 2: {pending: {on_node: false}}, 3: {pending: {on_node: false}}}
- expect: {create: {a: [1, 2, 3]}}
- target: {b: 3}
- replies: {delete: silence}
- advance: 1m
- expect: {delete: [1], create: {b: [4]}}
- answer: {delete: {1: ok}}
- expect: {delete: [2], create: {b: [5]}}
