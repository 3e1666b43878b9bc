scenario: an executor's idle time restarts after it was busy, and a repeated idle report changes nothing
about: SHRINK-2; 1 says idle twice, 2 was busy in between
config: {drain_timeout: 5m}
groups: {default: {target: 2, shrink: idle, idle_timeout: 60s}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2], idle: [1, 2]}
- target: {default: 0}
- advance: 30s
- engine: {idle: [1], busy: [2]}
- advance: 10s
- engine: {idle: [2]}
- advance: 19999ms
- expect: {}
- advance: 1ms
- expect: {drain: [1]}
- wake: 40s
- advance: 39999ms
- expect: {}
- advance: 1ms
- expect: {drain: [2]}
