scenario: the previous template is not used again once a worker that was restored from it has failed
about: SERVICE
groups: {default: {target: 2, self_reporting: true}}
service: {}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: idle}, 2: {state: idle}}
- template: {default: 1}
- expect: {create: [3]}
- pods: {3: pending, 1: failed}
- expect_within: {create: [4], restore: [4]}
- pods: {4: failed}
- expect_within: {create: [5], restore: []}
