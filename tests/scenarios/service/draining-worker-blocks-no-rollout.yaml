scenario: a rollout and its rollback go on while an outdated worker finishes its task
about: SERVICE
groups: {default: {target: 2, self_reporting: true}}
service: {}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: busy}, 2: {state: busy}}
- template: {default: 1}
- expect: {create: [3], restore: []}
- pods: {3: running}
- expect: {}
- work: {3: {state: idle}}
- expect: {drain: [2], create: [4]}
- pods: {4: {running: {ready: false}}}
- work: {4: {state: idle}}
- expect: {}
- template: {default: 0}
- expect: {drain: [4], create: [5]}
