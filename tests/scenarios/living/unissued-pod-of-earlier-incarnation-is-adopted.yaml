scenario: after the lease is reacquired, a pod of the previous incarnation is adopted regardless of what created it
about: LIVE-1, SEE-3
config: {start_timeout: never, register_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- lease: lost
- lease: won
- list: {"1-1": running, "1-2": running, "1-9": running}
- expect: {}
- state: {default: {counting: 3, running: 3}}
