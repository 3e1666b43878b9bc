scenario: a drain that ends while the lease is lost leads to a delete after the lease is reacquired and a listing has arrived
about: LIVE-1, SHRINK-2; 1 was drained, 2 ran out of its drain_timeout, neither is asked again
config: {drain_timeout: 5m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 0}
- engine: {release: [1, 2]}
- expect: {drain: [1, 2]}
- lease: lost
- engine: {drained: [1]}
- advance: 10m
- expect: {}
- lease: won
- expect: {}
- list: {"1-1": running, "1-2": running}
- expect: {delete: ["1-1", "1-2"]}
- pods: {"1-1": gone, "1-2": gone}
- expect: {lose: {"1-1": released, "1-2": released}}
