scenario: a victim survives if it runs before its throttled delete is retried
about: SHRINK-1, SHRINK-2, GROW-4; refused means certainly no effect
config: {pending_protection: 60s, start_timeout: never, register_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: true}}}
- advance: 60s
- replies: {delete: {times: 1, with: {throttled: {retry_after: 5s}}}}
- target: {default: 0}
- expect: {delete: [1]}
- advance: 2s
- pods: {1: running}
- engine: {registered: [1]}
- advance: 1h
- expect: {}
- state: {default: {counting: 1, running: 1, unmet: [excess]}}
