scenario: a shutdown ends without a delete once the holder of the lease has renewed it
about: LIVE-4
groups: {default: {target: 1}}
adopt: {"1-1": running}
steps:
- lease: lost
- lease: unchanged
- shutdown: delete
- finished: false
- lease: renewed
- finished: true
- expect_within: {delete: []}
