scenario: a group that is removed and restored before any decision keeps its executors
about: SHRINK-4, LIVE-1
config: {drain_timeout: 5m}
groups: {a: {target: 1}, b: {target: 0}}
steps:
- expect: {create: {a: [1]}}
- pods: {1: running}
- engine: {registered: [1]}
- lease: lost
- remove_group: a
- target: {a: 1}
- lease: won
- list: {"1-1": running}
- expect: {}
- state: {a: {target: 1, counting: 1}}
