scenario: an executor that is busy or was never reported idle is not removed, however long it is excess
about: SHRINK-2; and one that turns busy when its drain has begun drains on
config: {drain_timeout: 5m}
groups: {default: {target: 3, shrink: idle, idle_timeout: 60s}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3], idle: [2, 3]}
- target: {default: 0}
- advance: 59s
- engine: {busy: [2]}
- advance: 1s
- expect: {drain: [3]}
- engine: {busy: [3]}
- advance: 1m
- expect: {}
- engine: {drained: [3]}
- expect: {delete: [3]}
- pods: {3: gone}
- advance: 1h
- expect: {lose: {3: shrunk}}
- state: {default: {counting: 2, unmet: [excess]}}
