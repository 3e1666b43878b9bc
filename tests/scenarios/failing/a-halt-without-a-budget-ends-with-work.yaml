scenario: a fleet that halted because it never worked keeps probing, and recovers once a probe has worked
about: FAIL-1, FAIL-2; actions-runner-controller#4258
groups: {default: {target: 1}}
steps:
- pods: {1: failed}
- pods: {2: failed}
- advance: 60s
- pods: {3: failed}
- expect: {create: [1, 2, 3], lose: {1: app_failed, 2: app_failed, 3: app_failed}, delete: [1, 2, 3], halt: failure_budget}
- state: {default: {unmet: [halted]}}
- advance: 30s
- pods: {4: failed}
- expect: {create: [4], lose: {4: app_failed}, delete: [4]}
- pods: {1: gone, 2: gone, 3: gone, 4: gone}
- advance: 119s
- expect: {}
- advance: 1s
- expect: {create: [5]}
- pods: {5: running}
- engine: {registered: [5]}
- state: {default: {unmet: [halted]}}
- advance: 10s
- state: {default: {counting: 1, unmet: []}}
