scenario: a lower target chooses only idle workers, refuses their requests, and deletes them once they confirm
about: WORK, SHRINK-2
groups: {default: {target: 3, self_reporting: true}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- work: {1: {state: busy, reply: continue}, 2: {state: idle, reply: continue}, 3: {state: busy}}
- state: {default: {ready: 3, at_target: true}}
- target: {default: 1}
- expect: {drain: [2]}
- work: {2: {state: busy, reply: stop}}
- work: {2: {state: idle, reply: stop}}
- engine: {drained: [2]}
- advance: 10h
- expect: {}
- state: {default: {reasons: [excess, waiting_for_tasks]}}
- work: {2: {state: drained, reply: stop}}
- expect: {delete: [2]}
- pods: {2: gone}
- work: {2: {state: busy, reply: stop}, 3: {state: idle, reply: stop}}
- pods: {3: succeeded}
- expect: {drain: [3], delete: [3], lose: {2: shrunk, 3: shrunk}}
