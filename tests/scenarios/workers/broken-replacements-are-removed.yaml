scenario: a fixed template removes a pending replacement at once, and one that never reports at register_timeout
about: WORK, ROLL, GROW-6
groups: {default: {target: 1, self_reporting: true}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- work: {1: {state: busy}}
- template: {default: 1}
- pods: {2: pending}
- expect: {create: [2]}
- template: {default: 2}
- pods: {2: gone, 3: running}
- expect: {delete: [2], lose: {2: rolled}, create: [3]}
- template: {default: 0}
- advance: 599s
- expect: {}
- advance: 1s
- expect: {delete: [3]}
