scenario: if draining executors fill max_executors when a suspension is undone, new executors are created only as they disappear
about: SHRINK-4, GROW-2; leaving ones that are not gone take their place
config: {max_executors: 2, drain_timeout: 5m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- suspend: true
- suspend: false
- expect: {drain: [1, 2]}
- state: {default: {counting: 0, unmet: [max_executors]}}
- engine: {drained: [1]}
- pods: {1: gone}
- expect: {delete: [1], lose: {1: released}, create: [3]}
