scenario: the status reports first the missing lease, then the missing first listing
about: LIVE-1; and nothing is made before both are there
config: {start_timeout: never}
groups: {default: {target: 0}}
steps:
- lease: lost
- target: {default: 2}
- advance: 1h
- expect: {}
- state: {default: {target: 2, counting: 0, unmet: [no_lease]}}
- lease: won
- advance: 1h
- expect: {}
- state: {default: {target: 2, counting: 0, unmet: [not_synced]}}
- list: {}
- expect: {create: ["2-1", "2-2"]}
