scenario: a successful delete stays open while only older events arrive, and closes with the event that shows its effect
about: SEE-5, SEE-2. Neither an older event nor an older listing leads to a second delete.
config: {max_failures: 0, relist_every: 1h, watch_silence: 1h, stuck_after: 2m}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: running}
- target: {default: 0}
- expect_within: {create: [1]}
- engine: {kill: [1]}
- expect: {delete: [1]}
- pods: {revision: before 4, pods: {1: running}}
- list: {started: 10s ago, revision: before 5, pods: {1: running}}
- expect: {}
- pods: {1: {terminating: {grace: 5m}}}
- advance: 5m
- expect: {}
- pods: {1: gone}
- expect: {lose: {1: killed}}
