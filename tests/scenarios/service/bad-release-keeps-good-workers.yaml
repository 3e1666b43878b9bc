scenario: while a release is not Ready, lost and additional workers get the previous template
about: SERVICE
groups: {default: {target: 2, self_reporting: true}}
service: {}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- work: {1: {state: idle}, 2: {state: idle}}
- template: {default: 1}
- expect: {create: [3], restore: []}
- pods: {3: {running: {ready: false}}, 1: gone}
- expect: {lose: {1: deleted_by_other}, create: [4], restore: [4]}
- target: {default: 3}
- expect: {create: [5], restore: [5]}
- advance: 10m
- state: {default: {reasons: [waiting_for_schedule, waiting_for_registration, rollout_stalled]}}
