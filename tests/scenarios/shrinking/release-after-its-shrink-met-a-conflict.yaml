scenario: a release during a victim's delete still applies if that delete gets a Conflict
about: SHRINK-2, SHRINK-1
config: {pending_protection: 60s, start_timeout: never, register_timeout: never, drain_timeout: 5m}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: true}}}
- advance: 60s
- replies: {delete: silence}
- target: {default: 0}
- expect: {delete: [1]}
- engine: {release: [1]}
- pods: {1: running}
- expect: {}
- replies: {delete: ok}
- answer: {delete: {1: conflict}}
- expect: {drain: [1]}
- engine: {drained: [1]}
- pods: {1: gone}
- expect: {delete: [1], lose: {1: released}}
