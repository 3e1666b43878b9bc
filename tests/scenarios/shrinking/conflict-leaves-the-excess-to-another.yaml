scenario: a victim that survives through a Conflict is spared, and the next executor in order is deleted instead
about: SHRINK-1, SEE-5; decided anew, while nothing may be begun on the first
config: {pending_protection: 60s, start_timeout: never, register_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {pending: {on_node: true}}, 2: {pending: {on_node: true}}}
- advance: 60s
- replies: {delete: {times: 1, with: conflict}}
- target: {default: 1}
- expect: {delete: [1, 2]}
- pods: {1: gone, 2: running}
- advance: 1h
- expect: {lose: {1: shrunk}}
- state: {default: {counting: 1, running: 1}}
