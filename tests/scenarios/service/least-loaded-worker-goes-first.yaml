scenario: among busy workers, the least loaded goes first, and one whose load is unknown goes last
about: SERVICE
groups: {default: {target: 5, self_reporting: true}}
service: {}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running}
- work: {1: {state: busy, tasks: 9}, 2: {state: busy, tasks: 1}, 3: {state: busy, tasks: 15}, 4: {state: busy}, 5: {state: idle}}
- target: {default: 3}
- expect: {drain: [2, 5]}
- work: {3: {state: busy, tasks: 2}}
- target: {default: 2}
- expect: {drain: [3]}
- template: {default: 1}
- expect: {create: [6]}
- pods: {6: running}
- work: {6: {state: idle}}
- expect: {drain: [1], create: [7]}
