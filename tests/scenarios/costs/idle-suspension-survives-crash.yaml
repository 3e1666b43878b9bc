scenario: a fleet suspended for idleness stays suspended after a crash until the target changes
about: COST, LIVE-2
config: {max_idle: 10m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [1, 2]}
- advance: 10m
- engine: {drained: [1, 2]}
- pods: {1: gone, 2: gone}
- expect: {drain: [1, 2], delete: [1, 2], lose: {1: released, 2: released}}
- crash: {list: {}}
- state: {default: {unmet: [suspended]}}
- crash: {list: {}}
- advance: 1h
- expect: {}
- target: {default: 1}
- expect: {create: [1]}
