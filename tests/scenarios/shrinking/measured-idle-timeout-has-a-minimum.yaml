scenario: executors that start at once are still kept for five idle seconds
about: SHRINK-2
groups: {default: {target: 2, scale_down: idle, auto_idle_timeout: true}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [2]}
- target: {default: 1}
- advance: 4999ms
- expect: {}
- advance: 1ms
- expect: {drain: [2]}
