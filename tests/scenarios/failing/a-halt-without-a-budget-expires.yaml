scenario: the halt of a fleet that never worked, and no longer tries, ends when its failures have expired
about: FAIL-1
groups: {default: {target: 1}}
steps:
- pods: {1: failed}
- pods: {2: failed}
- advance: 60s
- pods: {3: failed}
- expect: {create: [1, 2, 3], lose: {1: app_failed, 2: app_failed, 3: app_failed}, delete: [1, 2, 3], halt: failure_budget}
- pods: {1: gone, 2: gone, 3: gone}
- target: {default: 0}
- advance: 3599s
- state: {default: {unmet: [halted]}}
- advance: 1s
- state: {default: {unmet: []}}
