scenario: a worker gets its first task only once its pod no longer says that it is silent
about: SERVICE
groups: {default: {target: 1, self_reporting: true}}
service: {}
steps:
- expect: {create: [1]}
- pods: {1: {running: {worker: {recorded: silent}}}}
- work: {1: {state: busy, reply: wait}}
- pods: {1: {running: {worker: {recorded: busy}}}}
- work: {1: {state: busy, reply: continue}}
- crash: {list: {"1-1": {running: {worker: {recorded: busy}}}}}
- state: {default: {ready: 1}}
- target: {default: 0}
- advance: 10h
- expect: {drain: ["1-1"]}
