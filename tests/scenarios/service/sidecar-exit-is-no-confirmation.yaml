scenario: a stopped container counts as the worker only once the worker has been told to stop and is silent
about: SERVICE
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: {running: {worker: {restarts: 0}}}}
- work: {1: {state: busy}}
- target: {default: 0}
- pods: {1: {running: {worker: {restarts: 0, stopped: unknown}}}}
- advance: 1h
- expect: {drain: [1]}
- work: {1: {state: busy, reply: stop}}
- advance: 29s
- expect: {}
- advance: 1s
- expect: {delete: [1]}
