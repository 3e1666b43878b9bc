scenario: a rollout chooses no busy worker while too many are draining, but still takes idle ones
about: SERVICE
groups: {default: {target: 3, self_reporting: true}}
service: {max_surge: {percent: 100}, max_draining: {count: 1}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- work: {1: {state: busy}, 2: {state: busy}, 3: {state: busy}}
- template: {default: 1}
- expect: {create: [4, 5, 6]}
- pods: {4: running, 5: running, 6: running}
- work: {4: {state: idle}, 5: {state: idle}, 6: {state: idle}}
- expect: {drain: [3]}
- work: {1: {state: idle}}
- expect: {drain: [1]}
- work: {1: {state: drained}, 3: {state: drained}}
- expect: {delete: [1, 3], drain: [2]}
