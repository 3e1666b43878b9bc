scenario: a registered executor of an earlier incarnation that no listing shows is missing after missing_tolerance, based on a listing requested for that purpose
about: END-3, END-4. It is asked for at exactly that moment; a listing started a millisecond too early says nothing.
config: {missing_tolerance: 30s, relist_every: 1h, watch_silence: 1h, max_failures: 0}
groups: {default: {target: 1}}
adopt: {"1-1": running}
steps:
- engine: {registered: ["1-1"]}
- advance: 5s
- engine: {registered: ["1-7"]}
- expect: {}
- advance: 10s
- engine: {registered: ["1-7"]}
- advance: 19999ms
- expect: {}
- advance: 1ms
- expect: {list: 1}
- list: {started: 1ms ago, pods: {"1-1": running}}
- expect_within: {lose: {}}
- advance: 10s
- list: {"1-1": running}
- expect_within: {lose: {"1-7": missing}, create: [], delete: []}
- engine: {registered: ["1-7"]}
- expect_within: {refuse: ["1-7"], lose: {}}
