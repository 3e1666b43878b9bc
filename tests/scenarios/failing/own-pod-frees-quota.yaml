scenario: a pod that finishes or disappears ends the quota hold of every group
about: FAIL-3
config: {quota_retry: 2m, quota_retry_max: 2m}
groups: {a: {target: 2}, b: {target: 0}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- replies: {create: quota}
- target: {a: 0, b: 1}
- advance: 10s
- expect: {create: {a: [1, 2], b: [3]}}
- replies: {create: ok}
- pods: {1: gone}
- advance: 1s
- expect: {lose: {1: deleted_by_other}, create: {b: [3]}}
- replies: {create: quota}
- target: {b: 2}
- advance: 10s
- expect: {create: {b: [4]}}
- replies: {create: ok, delete: silence}
- pods: {2: succeeded}
- advance: 1s
- expect: {lose: {2: completed}, delete: [2], create: {b: [4]}}
