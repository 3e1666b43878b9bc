scenario: shortly after a restart, drained may be a report of the previous process
about: SERVICE
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: {running: {worker: {restarts: 0}}}}
- work: {1: {state: busy}}
- pods: {1: {running: {worker: {restarts: 1}}}}
- work: {1: {state: drained}}
- expect: {}
- advance: 30s
- work: {1: {state: drained}}
- expect: {drain: [1], delete: [1], create: [2]}
