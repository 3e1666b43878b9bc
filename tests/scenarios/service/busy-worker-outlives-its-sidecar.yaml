scenario: a worker that kept reporting a task after stop is not deleted when a container stops and it falls silent
about: SERVICE
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: {running: {worker: {restarts: 0}}}}
- work: {1: {state: busy}}
- target: {default: 0}
- expect: {drain: [1]}
- pods: {1: {running: {worker: {restarts: 0, stopped: unknown}}}}
- advance: 5s
- work: {1: {state: busy, reply: stop}}
- advance: 5s
- work: {1: {state: busy, reply: stop}}
- advance: 1h
- expect: {}
