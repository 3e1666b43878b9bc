scenario: a kill during a drain deletes at once, and the reported cause is killed
about: SHRINK-2, END-1; a late word that it has drained changes nothing
config: {drain_timeout: 5m, max_failures: 0}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- target: {default: 0}
- engine: {release: [1]}
- expect: {drain: [1]}
- advance: 1m
- engine: {kill: [1]}
- expect: {delete: [1]}
- engine: {drained: [1]}
- advance: 4m
- expect: {}
- pods: {1: {failed: {exit_code: 137, deleting: true}}}
- expect: {lose: {1: killed}}
