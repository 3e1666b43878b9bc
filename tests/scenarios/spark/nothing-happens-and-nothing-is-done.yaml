scenario: while nothing changes, no action is taken and none is scheduled
about: GROW-1, SEE-4; store suite (callbacks with an empty batch), Spark runs a round each second all the same
config: {relist_every: never, max_failures: 100}
groups: {default: {target: 3}, other: {target: 0}}
steps:
- expect_within: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- wake: never
- advance: 24h
- expect_within: {create: [], delete: [], drain: [], lose: {}, refuse: [], label: [], finding: []}
- state: {default: {target: 3, counting: 3, running: 3, unmet: []}, other: {target: 0, counting: 0, unmet: []}}
