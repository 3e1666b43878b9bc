scenario: metrics reported for an unseen executor of an earlier incarnation apply once its pod is seen
about: LIVE-1, ROLL
config: {missing_tolerance: 5m}
groups: {default: {target: 2, roll: {every: 10m, policy: {highest: disk_used}}}}
adopt: {"1-1": running}
steps:
- engine: {registered: ["1-1", "1-5"], metrics: {"1-1": {disk_used: 10Gi}, "1-5": {disk_used: 20Gi}}}
- engine: {metrics: {"1-5": {disk_used: 90Gi}}}
- expect: {create: [1]}
- pods: {"1-5": running, 1: pending}
- target: {default: 3}
- pods: {1: running}
- engine: {registered: [1]}
- expect: {}
- advance: 10m
- expect: {create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- expect: {drain: ["1-5"]}
