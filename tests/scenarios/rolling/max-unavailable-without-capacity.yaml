scenario: with max_unavailable 1, a rollout proceeds although the cluster has no capacity for an extra pod
about: ROLL, GROW-6
config: {engine: none, healthy_after: 10s}
groups: {default: {target: 2, roll: {max_unavailable: 1}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- advance: 1m
- template: {default: 1}
- expect: {delete: [1], create: [3]}
- pods: {3: {pending: {on_node: false}}, 1: gone}
- expect: {lose: {1: rolled}, create: [4]}
- pods: {3: running, 4: {pending: {on_node: false}}}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2]}
- pods: {2: gone, 4: running}
- advance: 10s
- expect: {lose: {2: rolled}}
- state: {default: {counting: 2, ready: 2, reasons: [], at_target: true}}
