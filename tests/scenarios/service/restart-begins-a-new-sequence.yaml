scenario: the reports of a restarted worker count although their numbers begin again
about: SERVICE
groups: {default: {target: 2, self_reporting: true}}
service: {}
steps:
- expect: {create: [1, 2]}
- pods: {1: {running: {worker: {restarts: 0}}}, 2: {running: {worker: {restarts: 0}}}}
- work: {1: {state: busy}, 2: {state: busy}}
- work: {1: {state: busy, seq: 50}}
- pods: {1: {running: {ready: false, worker: {restarts: 0, stopped: worker}}}}
- work: {1: {state: busy, seq: 1, reply: wait}}
- pods: {1: {running: {worker: {restarts: 1}}}}
- work: {1: {state: idle, seq: 2, reply: continue}}
- target: {default: 1}
- expect: {drain: [1]}
