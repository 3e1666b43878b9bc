scenario: a fleet that the engine suspended stays suspended when a target is set
about: COST, SHRINK-4
config: {max_idle: 10m}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], idle: [1]}
- suspend: true
- expect: {drain: [1]}
- engine: {drained: [1]}
- pods: {1: gone}
- expect: {delete: [1], lose: {1: released}}
- advance: 1h
- target: {default: 3}
- expect: {}
- state: {default: {unmet: [suspended]}}
