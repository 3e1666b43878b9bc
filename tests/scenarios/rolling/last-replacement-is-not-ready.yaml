scenario: a rollout is not over when the last old executor is gone, but when the new pods are Ready
about: ROLL
groups: {default: {target: 1, roll: {max_unavailable: 1}}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- template: {default: 1}
- engine: {drained: [1]}
- pods: {1: gone, 2: {running: {ready: false}}}
- engine: {registered: [2]}
- advance: 10m
- state: {default: {counting: 1, ready: 0, reasons: [pod_not_ready, rollout_stalled], at_target: false}}
- pods: {2: running}
- state: {default: {ready: 1, reasons: [], at_target: true}}
