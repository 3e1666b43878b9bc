scenario: a lower target removes unscheduled, pending, unready, idle and busy workers in that order
about: SERVICE
groups: {default: {target: 5, self_reporting: true}}
service: {}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: {pending: {on_node: false}}, 2: pending, 3: {running: {ready: false}}, 4: running, 5: running}
- work: {3: {state: busy}, 4: {state: idle}, 5: {state: busy}}
- target: {default: 4}
- expect: {delete: [1]}
- target: {default: 3}
- expect: {delete: [2]}
- target: {default: 2}
- expect: {drain: [3]}
- target: {default: 1}
- expect: {drain: [4]}
- target: {default: 0}
- expect: {drain: [5]}
- work: {5: {state: busy, reply: stop}}
- advance: 1h
- expect_within: {delete: []}
