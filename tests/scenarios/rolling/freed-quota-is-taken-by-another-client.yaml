scenario: a refusal right after a rollout freed quota is retried once, and the next one holds the group
about: ROLL, FAIL-3. Kubernetes updates quota usage shortly after a pod is gone.
config: {engine: none, healthy_after: 10s, quota_retry: 1m, quota_retry_max: 2m}
groups: {default: {target: 1, replace: after_termination, roll: {max_surge: 0, max_unavailable: 1}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- advance: 1m
- replies: {create: quota}
- template: {default: 1}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: rolled}, create: [2]}
- advance: 1s
- expect: {create: [2]}
- advance: 59s
- expect: {}
- state: {default: {reasons: [quota]}}
- advance: 1s
- expect: {create: [2]}
