scenario: a suspension that is undone before any executor was asked to drain changes nothing
about: SHRINK-4, LIVE-1
config: {drain_timeout: 5m, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: {pending: {on_node: true}}}
- engine: {registered: [1]}
- lease: lost
- suspend: true
- advance: 1m
- expect: {}
- suspend: false
- lease: won
- list: {"1-1": running, "1-2": {pending: {on_node: true}}}
- expect: {}
- state: {default: {target: 2, counting: 2}}
