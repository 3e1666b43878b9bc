scenario: a shutdown with delete kills the executors that still drain for a suspension, and ending the suspension does not undo that
about: LIVE-4, SHRINK-4
config: {drain_timeout: 5m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- suspend: true
- expect: {drain: [1, 2]}
- shutdown: delete
- expect: {delete: [1, 2]}
- suspend: false
- pods: {1: gone, 2: gone}
- expect: {lose: {1: killed, 2: killed}}
- advance: 10m
- expect: {}
