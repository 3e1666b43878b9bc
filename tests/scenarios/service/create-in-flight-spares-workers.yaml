scenario: no worker is removed in place of a pod whose create has no response yet
about: SERVICE
groups: {default: {target: 2, self_reporting: true}}
service: {}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: idle}, 2: {state: idle}}
- replies: {create: silence}
- target: {default: 3}
- expect: {create: [3]}
- target: {default: 2}
- expect: {}
- answer: {create: {3: ok}}
- expect: {delete: [3]}
