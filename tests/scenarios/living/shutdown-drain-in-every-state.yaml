scenario: a shutdown with drain asks running or registered executors to drain, and deletes the others at once
about: LIVE-4, SHRINK-2; 1 registered, 2 runs, 3 pends and is young, 4 was made, 5 drains already and is not asked again
config: {pending_protection: 60s, drain_timeout: 5m, start_timeout: never, register_timeout: never, stuck_after: 1h}
groups: {default: {target: 5}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: running, 2: running, 3: {pending: {on_node: false}}, 5: running}
- engine: {registered: [1, 5]}
- target: {default: 4}
- engine: {release: [5]}
- expect: {drain: [5]}
- advance: 1m
- shutdown: drain
- expect: {drain: [1, 2], delete: [3, 4]}
- advance: 239999ms
- expect: {}
- advance: 1ms
- expect: {delete: [5]}
- engine: {drained: [1]}
- expect: {delete: [1]}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2]}
- pods: {1: gone, 2: gone, 3: gone, 4: gone, 5: gone}
- expect: {lose: {1: released, 2: released, 3: released, 4: released, 5: released}}
