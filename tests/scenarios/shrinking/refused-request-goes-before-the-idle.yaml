scenario: a refused create is withdrawn before an idle executor is drained
about: SHRINK-2, END-4; the idle one goes only when the target falls further
config: {start_timeout: never, drain_timeout: 5m}
groups: {default: {target: 1, shrink: idle, idle_timeout: 60s}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], idle: [1]}
- advance: 2m
- replies: {create: quota}
- target: {default: 2}
- expect: {create: [2]}
- target: {default: 1}
- expect: {}
- advance: 10m
- expect: {}
- target: {default: 0}
- expect: {drain: [1]}
