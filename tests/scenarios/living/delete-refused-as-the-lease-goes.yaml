scenario: a refused delete is not retried while the lease is lost, but after it is reacquired and a listing has arrived
about: LIVE-1, END-2, SHRINK-2
config: {register_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- target: {default: 0}
- replies: {delete: {times: 1, with: timeout}}
- engine: {kill: [1]}
- expect: {delete: [1]}
- lease: lost
- advance: 1h
- expect: {}
- lease: won
- advance: 1m
- expect: {}
- list: {"1-1": running}
- expect: {delete: ["1-1"]}
- pods: {"1-1": gone}
- expect: {lose: {"1-1": killed}}
