scenario: the quota that a lost executor frees goes to its replacement, and not to another group's growth
about: GROW-2, FAIL-3
config: {quota_retry: 2m, quota_retry_max: 2m}
groups: {a: {target: 1}, b: {target: 2}}
steps:
- expect: {create: {a: [1], b: [2, 3]}}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- replies: {create: quota}
- target: {a: 2}
- advance: 10s
- pods: {3: terminating}
- expect: {create: {a: [4], b: [5]}, drain: [3]}
- advance: 10s
- replies: {create: silence}
- pods: {3: gone}
- advance: 1s
- expect: {lose: {3: deleted_by_other}, create: {b: [5]}}
- state: {a: {unmet: [quota]}}
- answer: {create: {5: ok}}
- expect: {create: {a: [4]}}
