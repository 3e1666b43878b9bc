scenario: a program that never starts halts the fleet at the second probe, despite a large budget and a crash
about: FAIL-1, LIVE-2
groups: {default: {target: 2, maximum: 100}}
steps:
- pods: {1: failed}
- pods: {2: failed, 3: failed}
- advance: 30s
- pods: {4: failed}
- expect: {create: [1, 2, 3, 4], lose: {1: app_failed, 2: app_failed, 3: app_failed, 4: app_failed}, delete: [1, 2, 3, 4]}
- crash: {list: {}}
- advance: 1m
- pods: {1: failed}
- expect: {create: [1], lose: {1: app_failed}, delete: [1], halt: failure_budget}
