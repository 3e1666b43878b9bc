scenario: a victim whose delete timed out survives if it is seen running afterwards
about: SHRINK-1, SHRINK-2, END-2
config: {pending_protection: 60s, start_timeout: never, register_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: true}}}
- advance: 60s
- replies: {delete: {times: 1, with: timeout}}
- target: {default: 0}
- expect: {delete: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 1h
- expect: {}
- state: {default: {counting: 1, running: 1}}
