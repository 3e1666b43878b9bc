scenario: without the lease, the engine is still notified that a preempted executor must drain, and nothing is written
about: SPOT, END-1, LIVE-1; seeing and telling go on
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- lease: lost
- pods: {1: {terminating: {condition: PreemptionByScheduler}}}
- expect: {drain: [1]}
- pods: {1: gone}
- expect: {lose: {1: preempted}}
- lease: won
- list: {}
- expect: {create: [1]}
