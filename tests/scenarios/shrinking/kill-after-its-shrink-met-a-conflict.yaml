scenario: a kill during a victim's delete becomes the cause if that delete gets a Conflict
about: SHRINK-2, SHRINK-1, END-1; the shrinking had no effect, the kill had
config: {pending_protection: 60s, start_timeout: never, register_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: true}}}
- advance: 60s
- replies: {delete: silence}
- target: {default: 0}
- expect: {delete: [1]}
- engine: {kill: [1]}
- pods: {1: running}
- expect: {}
- replies: {delete: ok}
- answer: {delete: {1: conflict}}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: killed}}
