scenario: a new template ends the backoff, and failures of the old one do not begin another
about: FAIL-2
config: {max_failures: 100}
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: running}
- pods: {1: failed, 2: failed}
- expect_within: {create: [5]}
- pods: {5: running}
- template: {default: 1}
- expect_within: {create: [6]}
- pods: {3: failed, 4: failed, 5: failed}
- expect_within: {create: [7, 8, 9]}
