scenario: a shutdown that begins while another driver leads and then acquires the lease leaves nothing behind
about: LIVE-4
groups: {default: {target: 1}}
adopt: {"1-1": running}
steps:
- lease: lost
- advance: 5s
- shutdown: delete
- lease: won
- list: {"1-1": running}
- expect_within: {delete: ["1-1"]}
