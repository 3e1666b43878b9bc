scenario: when the target goes 3, 6, 3 on a full cluster, the pending pods go and the idle executors stay
about: SHRINK-1, SHRINK-2; a pending pod is not protected at the expense of an executor that serves
groups: {default: {target: 3, scale_down: idle, idle_timeout: 10s}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- target: {default: 6}
- expect: {create: [4, 5, 6]}
- pods: {4: {pending: {on_node: false}}, 5: {pending: {on_node: false}}, 6: {pending: {on_node: false}}}
- engine: {idle: [1, 2, 3]}
- target: {default: 3}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {delete: [4, 5, 6]}
- state: {default: {counting: 3, ready: 3}}
