scenario: a release at a target of 0 stalls if its pods don't start after the scale-out
about: SERVICE
groups: {default: {target: 0, self_reporting: true}}
service: {}
steps:
- advance: 1h
- target: {default: 1}
- expect: {create: [1]}
- pods: {1: {running: {ready: false, worker: {recorded: silent}}}}
- state: {default: {reasons: [pod_not_ready]}}
- advance: 10m
- state: {default: {reasons: [pod_not_ready, rollout_stalled]}}
