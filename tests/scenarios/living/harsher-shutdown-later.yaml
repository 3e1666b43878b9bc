scenario: a shutdown with delete after a shutdown with drain kills the draining executors at once
about: LIVE-4; what was deleted before keeps its cause
config: {drain_timeout: 5m}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: {pending: {on_node: true}}}
- engine: {registered: [1, 2]}
- shutdown: drain
- expect: {drain: [1, 2], delete: [3]}
- engine: {drained: [1]}
- expect: {delete: [1]}
- advance: 1m
- shutdown: delete
- expect: {delete: [2]}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {lose: {1: released, 2: killed, 3: released}}
