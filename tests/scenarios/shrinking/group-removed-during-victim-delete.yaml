scenario: a running victim whose delete gets a Conflict is drained if its group was removed in the meantime
about: SHRINK-4, SHRINK-1; decided anew means by what is wanted by then
config: {pending_protection: 60s, start_timeout: never, register_timeout: never, drain_timeout: 5m}
groups: {a: {target: 1}, b: {target: 0}}
steps:
- expect: {create: {a: [1]}}
- pods: {1: {pending: {on_node: true}}}
- advance: 60s
- replies: {delete: silence}
- target: {a: 0}
- expect: {delete: [1]}
- remove_group: a
- pods: {1: running}
- expect: {}
- replies: {delete: ok}
- answer: {delete: {1: conflict}}
- expect: {drain: [1]}
- engine: {drained: [1]}
- pods: {1: gone}
- expect: {delete: [1], lose: {1: released}}
