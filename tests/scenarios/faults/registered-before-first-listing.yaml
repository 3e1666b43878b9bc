scenario: an executor that registers between lease acquisition and the first listing is kept, not refused
about: LIVE-1 (registrations that come earlier are kept), SHRINK-3; faults 53 and 71
config: {pending_protection: 0s, start_timeout: never, register_timeout: 1m, max_failures: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- lease: lost
- lease: won
- engine: {registered: ["1-1"]}
- expect: {}
- list: {"1-1": running}
- advance: 1h
- expect: {}
- state: {default: {target: 1, counting: 1, running: 1, unmet: []}}
