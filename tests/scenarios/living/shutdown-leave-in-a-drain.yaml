scenario: a shutdown with leave during a drain leaves the draining executor running too
about: LIVE-4, SHRINK-2; neither its end nor its timeout deletes it
config: {drain_timeout: 5m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 0}
- engine: {release: [1, 2]}
- expect: {drain: [1, 2]}
- shutdown: leave
- engine: {drained: [1]}
- advance: 10m
- expect: {}
