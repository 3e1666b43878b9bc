scenario: a replacement that registers but is never Ready replaces nothing, the rollout is reported as stalled, and restoring the template ends it
about: ROLL
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- template: {default: 1}
- expect: {create: [4]}
- pods: {4: {running: {ready: false}}}
- engine: {registered: [4]}
- advance: 599999ms
- state: {default: {counting: 4, ready: 3, reasons: [pod_not_ready], at_target: false}}
- wake: 1ms
- advance: 1ms
- state: {default: {reasons: [pod_not_ready, rollout_stalled]}}
- advance: 10h
- expect: {}
- template: {default: 0}
- expect: {drain: [4]}
- engine: {drained: [4]}
- pods: {4: gone}
- expect: {delete: [4], lose: {4: rolled}}
- state: {default: {counting: 3, ready: 3, reasons: [], at_target: true}}
- wake: never
