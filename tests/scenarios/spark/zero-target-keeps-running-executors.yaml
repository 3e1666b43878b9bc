scenario: a target of zero keeps the running executors, and they count when the target rises again
about: SHRINK-2, GROW-1; scheduler backend suite (request total executors)
config: {pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 2, scale_down: manual}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- target: {default: 0}
- advance: 5m
- expect: {}
- engine: {registered: [1, 2]}
- state: {default: {target: 0, counting: 2, unmet: [excess]}}
- target: {default: 3}
- expect: {create: [3]}
- state: {default: {target: 3, counting: 3}}
