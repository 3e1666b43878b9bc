scenario: the failures of a removed group do not halt other groups
about: FAIL-1
config: {on_max_failures: halt}
groups: {a: {target: 4}, b: {target: 1}}
steps:
- expect: {create: {a: [1, 2, 3, 4], b: [5]}}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running}
- engine: {registered: [1, 2, 3, 4, 5]}
- pods: {1: failed, 2: failed, 3: failed, 4: failed}
- expect: {lose: {1: app_failed, 2: app_failed, 3: app_failed, 4: app_failed}, delete: [1, 2, 3, 4], create: {a: [6, 7, 8, 9]}}
- remove_group: a
- expect: {delete: [6, 7, 8, 9]}
- pods: {5: failed}
- expect: {lose: {5: app_failed}, delete: [5], create: {b: [10]}}
