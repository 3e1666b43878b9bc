scenario: removing max_idle lifts its effect, and setting it again restarts its timer
about: COST
config: {max_idle: 1m}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1], idle: [1]}
- advance: 59s
- config: {}
- advance: 1h
- config: {max_idle: 1m}
- advance: 59s
- expect: {create: [1]}
- advance: 1s
- expect: {drain: [1]}
- engine: {drained: [1]}
- state: {default: {unmet: [suspended]}}
- config: {}
- expect: {delete: [1], create: [2]}
