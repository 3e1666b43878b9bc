scenario: each pod that a rollout removes lets one refused create be retried, without waiting for the hold
about: ROLL, FAIL-3
config: {engine: none, healthy_after: 10s, quota_retry: 1m, quota_retry_max: 2m}
groups: {default: {target: 2, roll: {max_surge: 0, max_unavailable: 2}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- advance: 1m
- replies: {create: quota}
- template: {default: 1}
- expect: {delete: [1, 2], create: [3, 4]}
- advance: 5s
- pods: {1: gone}
- replies: {create: ok}
- advance: 1s
- expect: {lose: {1: rolled}, create: [3]}
- advance: 5s
- expect: {}
- pods: {2: gone}
- advance: 1s
- expect: {lose: {2: rolled}, create: [4]}
