scenario: a create of the previous incarnation that becomes unclear after the first listing is resolved by the next listing
about: LIVE-1, GROW-3, SEE-5; until then it counts, and it is never repeated
config: {start_timeout: never, relist_every: 1h, watch_silence: 2h}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 1}
- expect: {create: ["1-1"]}
- lease: lost
- replies: {create: ok}
- lease: won
- list: {}
- expect_within: {create: []}
- answer: {create: {"1-1": timeout}}
- advance: 1s
- expect: {list: 1}
- list: {}
- expect: {create: ["2-1"]}
