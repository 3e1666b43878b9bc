scenario: a fleet that has had no work for max_idle is suspended, and a changed target resumes it
about: COST, SHRINK-4
config: {max_idle: 30m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [1]}
- advance: 1h
- expect: {}
- engine: {idle: [2]}
- advance: 29m
- engine: {busy: [1]}
- engine: {idle: [1]}
- advance: 1799s
- expect: {}
- advance: 1s
- expect: {drain: [1, 2]}
- state: {default: {unmet: [suspended]}}
- engine: {drained: [1, 2]}
- pods: {1: gone, 2: gone}
- expect: {delete: [1, 2], lose: {1: released, 2: released}}
- advance: 2h
- expect: {}
- target: {default: 2}
- expect: {}
- target: {default: 3}
- expect: {create: [3, 4, 5]}
