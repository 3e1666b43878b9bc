scenario: a rollout stalls at a full quota, and continues once max_unavailable lets an old executor go first
about: ROLL, FAIL-3
config: {engine: none, healthy_after: 10s, quota_retry: 10s, quota_retry_max: 10s}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- advance: 1m
- replies: {create: quota}
- template: {default: 1}
- advance: 10m
- expect_within: {delete: []}
- state: {default: {ready: 3, reasons: [quota, rollout_stalled]}}
- groups: {default: {roll: {max_unavailable: 1}}}
- expect: {delete: [1]}
- pods: {1: gone}
- replies: {create: ok}
- advance: 10s
- expect: {lose: {1: rolled}, create: [4, 5]}
- pods: {4: running}
- advance: 10s
- expect: {delete: [2]}
