scenario: the periodic relist comes relist_every after the last listing, whatever triggered that listing
about: SEE-4. A listing in between puts it off; the load of a quiet fleet is one listing each time.
config: {relist_every: 5m, watch_silence: 1h, max_failures: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect_within: {create: [1]}
- advance: 4m
- list: {1: running}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {list: 1}
- list: {1: running}
- advance: 5m
- expect: {list: 1}
- list: {1: running}
- expect: {}
