scenario: a create that is unclear when the lease is lost is not retried, but resolved by the listing
about: LIVE-1, GROW-3; 1 is not there and gives way to a new id, 2 had landed and counts
config: {max_failures: 0, start_timeout: never}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 2}
- expect: {create: ["1-1", "1-2"]}
- lease: lost
- answer: {create: {1: timeout, 2: lost}}
- replies: {create: ok}
- advance: 1m
- expect: {}
- lease: won
- advance: 1m
- expect: {}
- list: {"1-2": pending}
- expect: {create: ["2-1"]}
- state: {default: {counting: 2, pending: 1}}
- advance: 10m
- expect: {}
