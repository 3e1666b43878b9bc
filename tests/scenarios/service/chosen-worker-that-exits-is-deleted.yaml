scenario: a chosen worker is deleted while its container is stopped, and takes no task if it restarts first
about: SERVICE
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: {running: {worker: {restarts: 0}}}}
- work: {1: {state: busy}}
- target: {default: 0}
- expect: {drain: [1]}
- replies: {delete: {times: 1, with: conflict}}
- pods: {1: {running: {worker: {restarts: 0, stopped: worker}}}}
- expect: {delete: [1]}
- pods: {1: {running: {worker: {restarts: 1}}}}
- work: {1: {state: busy, reply: stop}}
- expect: {}
- pods: {1: {running: {worker: {restarts: 1, stopped: worker}}}}
- expect: {delete: [1]}
