scenario: a drain_timeout of the user's also applies to a busy executor
about: SHRINK-2
config: {drain_timeout: 5m}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], busy: [1]}
- suspend: true
- advance: 5m
- expect: {drain: [1], delete: [1]}
