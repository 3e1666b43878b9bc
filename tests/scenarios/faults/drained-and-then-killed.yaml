scenario: a kill ends a drain at once, and the reported cause is killed
about: SHRINK-2 (kill), END-1 (that decision's cause); faults 33 and 100
config: {drain_timeout: 5m, max_failures: 0}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- target: {default: 0}
- engine: {release: [1]}
- expect: {drain: [1]}
- advance: 10s
- engine: {kill: [1]}
- expect: {delete: [1]}
- engine: {drained: [1]}
- pods: {1: {failed: {exit_code: 0, deleting: true}}}
- expect: {lose: {1: killed}}
