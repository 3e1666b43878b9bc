scenario: a shutdown does not end while the holder of the lease may have crashed, and then deletes its executors
about: LIVE-4
groups: {default: {target: 1}}
adopt: {"1-1": running}
steps:
- lease: lost
- shutdown: delete
- lease: unchanged
- finished: false
- lease: won
- list: {"1-1": running}
- expect_within: {delete: ["1-1"]}
