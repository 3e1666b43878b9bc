scenario: without a surge, a template that is never Ready costs only max_unavailable executors, and restoring the template brings them back
about: ROLL
groups: {default: {target: 3, roll: {max_surge: 0, max_unavailable: 1}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- template: {default: 1}
- expect: {drain: [1], create: [4]}
- engine: {drained: [1]}
- pods: {1: gone, 4: {running: {ready: false}}}
- engine: {registered: [4]}
- advance: 1h
- expect: {delete: [1], lose: {1: rolled}}
- state: {default: {counting: 3, ready: 2, reasons: [pod_not_ready, rollout_stalled], at_target: false}}
- template: {default: 0}
- expect: {drain: [4], create: [5]}
- engine: {drained: [4]}
- pods: {4: gone, 5: running}
- engine: {registered: [5]}
- state: {default: {counting: 3, ready: 3, reasons: [], at_target: true}}
