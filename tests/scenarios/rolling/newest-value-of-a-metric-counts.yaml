scenario: the value of the metric at the time of the rollout decides, not an earlier value
about: ROLL; the policy highest
groups: {default: {target: 2, roll: {every: 1h, policy: {highest: disk_used}}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], metrics: {1: {disk_used: 90Gi}, 2: {disk_used: 10Gi}}}
- advance: 3599999ms
- engine: {metrics: {1: {disk_used: 1Gi}}}
- expect: {}
- advance: 1ms
- expect: {create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- expect: {drain: [2]}
