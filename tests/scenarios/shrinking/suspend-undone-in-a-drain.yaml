scenario: a suspension undone while executors drain creates new executors at once, and the drains continue
about: SHRINK-4; one has drained, one has not, one is not seen gone yet
config: {drain_timeout: 5m, start_timeout: never, stuck_after: 1h}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: {pending: {on_node: true}}}
- engine: {registered: [1, 2]}
- suspend: true
- expect: {drain: [1, 2], delete: [3]}
- engine: {drained: [1]}
- expect: {delete: [1]}
- suspend: false
- expect: {create: [4, 5, 6]}
- state: {default: {target: 3, counting: 3}}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2]}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {lose: {1: released, 2: released, 3: released}}
