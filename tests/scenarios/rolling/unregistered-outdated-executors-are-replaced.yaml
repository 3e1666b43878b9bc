scenario: a new template replaces executors that have a node but have never registered, without waiting for their timeouts
about: ROLL, GROW-6
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- advance: 1m
- template: {default: 1}
- expect: {create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- expect: {drain: [1]}
- engine: {drained: [1]}
- pods: {1: gone}
- expect: {delete: [1], lose: {1: rolled}, create: [4]}
- pods: {4: running}
- engine: {registered: [4]}
- expect: {drain: [2]}
