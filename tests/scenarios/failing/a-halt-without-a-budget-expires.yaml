scenario: a fleet that halted because it never worked tries again when its failures have expired
about: FAIL-1; actions-runner-controller#4258
groups: {default: {target: 1}}
steps:
- pods: {1: failed}
- pods: {2: failed}
- advance: 60s
- pods: {3: failed}
- expect: {create: [1, 2, 3], lose: {1: app_failed, 2: app_failed, 3: app_failed}, delete: [1, 2, 3], halt: failure_budget}
- pods: {1: gone, 2: gone, 3: gone}
- advance: 3599s
- expect: {}
- advance: 1s
- expect: {create: [4]}
