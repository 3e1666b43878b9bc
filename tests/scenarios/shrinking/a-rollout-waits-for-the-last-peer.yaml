scenario: a rollout does not drain the only executor that can take over the data of an idle one
about: SHRINK-2, ROLL
groups: {default: {target: 2, scale_down: idle, idle_timeout: 10s, consolidate: true, roll: {max_surge: 0, max_unavailable: 1}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [1]}
- target: {default: 1}
- advance: 10s
- expect: {drain: [1]}
- template: {default: 1}
- advance: 1m
- expect: {}
- engine: {drained: [1]}
- expect: {delete: [1], drain: [2], create: [3]}
