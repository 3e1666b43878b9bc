scenario: repeated failures delay only their own replacement, and a new template ends the delay
about: SERVICE
config: {max_failures: 1}
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: failed}
- expect_within: {create: [2]}
- pods: {2: failed}
- expect_within: {create: []}
- target: {default: 3}
- expect: {create: [3, 4]}
- pods: {3: failed}
- expect_within: {create: [5]}
- template: {default: 1}
- expect_within: {create: [6, 7]}
