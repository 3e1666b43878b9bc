scenario: plain busy and idle reports register a worker, which is deleted as soon as it is chosen and idle
about: WORK, ROLL
groups: {default: {target: 2, self_reporting: true}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {busy: [1], idle: [2]}
- state: {default: {ready: 2}}
- target: {default: 1}
- pods: {2: gone}
- expect: {drain: [2], delete: [2], lose: {2: shrunk}}
- template: {default: 1}
- pods: {3: running}
- engine: {idle: [3]}
- advance: 10h
- expect: {create: [3], drain: [1]}
- engine: {idle: [1]}
- expect: {delete: [1]}
