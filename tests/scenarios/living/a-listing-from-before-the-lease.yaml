scenario: a listing started before the lease was reacquired does not count as the first listing
about: LIVE-1; which lists before it decides
config: {start_timeout: never}
groups: {default: {target: 0}}
steps:
- advance: 1m
- lease: lost
- target: {default: 1}
- advance: 1m
- lease: won
- list: {started: 1s ago, pods: {}}
- expect: {}
- state: {default: {unmet: [not_synced]}}
- list: {}
- expect: {create: ["2-1"]}
