scenario: a running worker that may have a task is never deleted for its silence
about: SERVICE
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: running}
- advance: 10h
- expect: {}
- target: {default: 0}
- advance: 10h
- expect: {drain: [1]}
