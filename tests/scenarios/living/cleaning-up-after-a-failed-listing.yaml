scenario: the first listing after a lost lease is retried if it fails, and nothing is decided until it succeeds
about: LIVE-1, SEE-4
config: {start_timeout: never, relist_every: 1h, watch_silence: 2h}
groups: {default: {target: 0}}
steps:
- lease: lost
- target: {default: 1}
- replies: {list: {times: 2, with: server_error}}
- lease: won
- expect: {list: 1}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {list: 1}
- advance: 1999ms
- expect: {}
- advance: 1ms
- expect: {list: 1}
- state: {default: {counting: 0, unmet: [not_synced]}}
- list: {}
- expect: {create: ["2-1"]}
