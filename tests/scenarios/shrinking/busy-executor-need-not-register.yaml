scenario: an executor that is reported busy outlasts register_timeout, until it is reported idle
about: SHRINK-2, GROW-6
config: {register_timeout: 1m}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {busy: [1]}
- advance: 1h
- expect: {}
- engine: {idle: [1]}
- expect_within: {delete: [1]}
