scenario: a halted fleet releases no executor ahead of its replacement
about: ROLL, FAIL-1
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- template: {default: 1}
- pods: {4: failed}
- expect: {create: [4], lose: {4: app_failed}, delete: [4], halt: failure_budget}
- groups: {default: {roll: {max_unavailable: 1}}}
- expect: {}
