scenario: only the shortfall beyond the leaving executors is created, and their departure satisfies a lower target
about: GROW-1, GROW-2, SHRINK-1; what waits never makes an excess
config: {max_failures: 100}
groups: {default: {target: 3, replace: after_termination}}
steps:
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- engine: {kill: [1, 2]}
- expect: {create: [1, 2, 3], delete: [1, 2]}
- target: {default: 4}
- expect: {create: [4]}
- state: {default: {target: 4, counting: 2, unmet: [waiting_for_termination, waiting_for_schedule]}}
- pods: {4: running}
- engine: {registered: [4]}
- target: {default: 2}
- pods: {1: terminating, 2: terminating}
- advance: 1m
- expect: {}
- state: {default: {target: 2, counting: 2, unmet: []}}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: killed, 2: killed}}
