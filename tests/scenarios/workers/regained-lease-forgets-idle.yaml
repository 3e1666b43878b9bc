scenario: without the lease no task is granted, and a regained lease trusts neither an earlier idle nor silence
about: WORK, LIVE-1
groups: {default: {target: 3, self_reporting: true}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- work: {1: {state: idle}, 2: {state: busy}}
- lease: lost
- work: {2: {state: busy, reply: wait}}
- target: {default: 1}
- lease: won
- list: {"1-1": running, "1-2": running, "1-3": running}
- work: {"1-2": {state: busy, reply: continue}}
- advance: 1h
- expect: {}
