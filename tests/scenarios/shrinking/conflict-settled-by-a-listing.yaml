scenario: after a Conflict, a victim survives if a listing shows it running
about: SHRINK-1, SEE-5; no event ever told, and the registration after it is kept
config: {pending_protection: 60s, start_timeout: never, register_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: false}}}
- advance: 60s
- replies: {delete: {times: 1, with: conflict}}
- target: {default: 0}
- expect: {delete: [1]}
- advance: 10s
- list: {1: running}
- engine: {registered: [1]}
- advance: 1h
- expect: {}
- state: {default: {counting: 1, running: 1, unmet: [excess]}}
