scenario: max_draining does not limit a scale-in that coincides with a rollout
about: SERVICE
groups: {default: {target: 4, self_reporting: true}}
service: {max_draining: {count: 1}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: running}
- work: {1: {state: busy}, 2: {state: busy}, 3: {state: busy}, 4: {state: busy}}
- template: {default: 1}
- expect: {create: [5]}
- target: {default: 1}
- expect: {drain: [2, 3, 4]}
