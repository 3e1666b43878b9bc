scenario: a scale-down victim whose delete gets a Conflict during a shutdown is deleted for the shutdown, without that precondition
about: LIVE-4, SHRINK-1; let live for no moment
config: {pending_protection: 60s, start_timeout: never, register_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: true}}}
- advance: 60s
- replies: {delete: silence}
- target: {default: 0}
- expect: {delete: [1]}
- shutdown: delete
- pods: {1: running}
- expect: {}
- replies: {delete: ok}
- answer: {delete: {1: conflict}}
- expect: {delete: [1]}
- pods: {1: gone}
- expect_within: {lose: {1: killed}}
