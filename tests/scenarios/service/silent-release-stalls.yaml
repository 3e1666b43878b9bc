scenario: a release that never reports does not replace workers that do
about: SERVICE
groups: {default: {target: 2, self_reporting: true}}
service: {}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: idle}, 2: {state: idle}}
- template: {default: 1}
- expect: {create: [3]}
- pods: {3: {running: {worker: {recorded: silent}}}}
- advance: 1h
- expect: {}
- state: {default: {ready: 2, reasons: [waiting_for_registration, rollout_stalled]}}
- template: {default: 0}
- expect: {drain: [3], delete: [3]}
