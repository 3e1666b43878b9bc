scenario: a group that cannot start does not halt the fleet while another group is still starting
about: FAIL-1
groups: {a: {target: 1}, b: {target: 1}}
steps:
- pods: {1: failed, 2: pending}
- pods: {3: failed}
- advance: 30s
- pods: {4: failed}
- advance: 1m
- pods: {5: failed}
- expect: {create: {a: [1, 3, 4, 5], b: [2]}, lose: {1: app_failed, 3: app_failed, 4: app_failed, 5: app_failed}, delete: [1, 3, 4, 5]}
- state: {a: {unmet: [backing_off]}}
