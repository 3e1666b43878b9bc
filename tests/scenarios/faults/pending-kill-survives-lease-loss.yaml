scenario: a kill that was pending when the lease was lost is carried out by the next incarnation of the same process
about: LIVE-1, END-2 (repeated until the view shows it); faults 58 and 62
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 1}
- replies: {delete: {times: 1, with: timeout}}
- engine: {kill: [1]}
- expect: {delete: [1]}
- lease: lost
- advance: 1m
- expect: {}
- lease: won
- list: {"1-1": running, "1-2": running}
- expect: {delete: ["1-1"]}
- pods: {"1-1": gone}
- expect: {lose: {"1-1": killed}}
- state: {default: {target: 1, counting: 1, running: 1}}
