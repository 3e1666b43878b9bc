scenario: without the lease, a disrupted executor is neither drained nor replaced until the lease is reacquired
about: SPOT, LIVE-1
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- lease: lost
- disrupt: {1: preempted}
- advance: 1m
- expect: {}
- lease: won
- list: {"1-1": running}
- expect: {drain: ["1-1"], create: [1]}
