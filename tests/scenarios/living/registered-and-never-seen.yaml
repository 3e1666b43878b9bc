scenario: a registered executor of an earlier incarnation that no listing shows is kept for missing_tolerance, then reported lost
about: LIVE-1, END-3, SHRINK-3; the controller asks for that listing itself
config: {missing_tolerance: 30s, relist_every: 1h, watch_silence: 2h}
groups: {default: {target: 1}}
adopt: {"1-1": running}
steps:
- engine: {registered: ["1-1", "1-5"]}
- expect: {}
- advance: 29999ms
- expect: {}
- advance: 1ms
- expect: {list: 1}
- list: {"1-1": running}
- expect: {lose: {"1-5": missing}}
- engine: {registered: ["1-5"]}
- expect: {refuse: ["1-5"]}
