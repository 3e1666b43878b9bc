scenario: executors that register and exit at once halt the fleet after a minute, and not before
about: FAIL-1
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: failed}
- pods: {2: running}
- engine: {registered: [2]}
- pods: {2: failed}
- pods: {3: running}
- engine: {registered: [3]}
- pods: {3: failed}
- pods: {4: running}
- engine: {registered: [4]}
- pods: {4: failed}
- expect: {create: [1, 2, 3, 4], lose: {1: app_failed, 2: app_failed, 3: app_failed, 4: app_failed}, delete: [1, 2, 3, 4]}
- state: {default: {unmet: [backing_off]}}
- advance: 30s
- pods: {5: running}
- engine: {registered: [5]}
- pods: {5: failed}
- expect: {create: [5], lose: {5: app_failed}, delete: [5]}
- advance: 1m
- pods: {6: running}
- engine: {registered: [6]}
- pods: {6: failed}
- expect: {create: [6], lose: {6: app_failed}, delete: [6], halt: failure_budget}
