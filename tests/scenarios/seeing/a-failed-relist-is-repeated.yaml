scenario: a failed listing is retried after 1 s, 2 s and 4 s, and no executor is lost
about: SEE-4. Fault 91 and an API server that is down; then the next regular one is relist_every after the one that worked.
config: {relist_every: 5m, watch_silence: 1h, max_failures: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect_within: {create: [1]}
- replies: {list: {times: 3, with: server_error}}
- advance: 5m
- expect: {list: 1}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {list: 1}
- advance: 2s
- expect: {list: 1}
- advance: 3999ms
- expect: {}
- advance: 1ms
- expect: {list: 1}
- list: {1: running}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect: {list: 1}
