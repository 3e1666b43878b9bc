scenario: an idle scale-down counts toward max_deletes when the drain is decided
about: SHRINK-5, SHRINK-2; two are idle and in excess, one may go in each window
config: {max_deletes: {size: 1, every: 2m}, drain_timeout: 30s}
groups: {default: {target: 2, shrink: idle, idle_timeout: 60s}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [2]}
- advance: 1s
- engine: {idle: [1]}
- target: {default: 0}
- advance: 59s
- expect: {drain: [2]}
- advance: 30s
- expect: {delete: [2]}
- pods: {2: gone}
- expect: {lose: {2: shrunk}}
- advance: 89999ms
- expect: {}
- advance: 1ms
- expect: {drain: [1]}
