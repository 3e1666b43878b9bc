scenario: workers that drain for a scale-in do not hold up a rollout, also if the two coincide
about: SERVICE
groups: {default: {target: 4, self_reporting: true}}
service: {max_draining: {count: 1}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: running}
- work: {1: {state: busy}, 2: {state: busy}, 3: {state: busy}, 4: {state: busy}}
- target: {default: 3}
- expect: {drain: [4]}
- template: {default: 1}
- expect: {create: [5]}
- target: {default: 2}
- expect: {drain: [3]}
- pods: {5: running}
- work: {5: {state: idle}}
- expect: {drain: [2], create: [6]}
- pods: {6: running}
- work: {6: {state: idle}}
- expect: {}
- state: {default: {reasons: [excess, waiting_for_tasks, max_draining]}}
