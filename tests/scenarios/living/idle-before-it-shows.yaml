scenario: an unseen executor of an earlier incarnation counts as idle from the time that the engine reported it idle
about: LIVE-1, SHRINK-2; fault 60; found by explore, two executors and a crash. 1-6 is busy again, 1-1 was never idle
config: {start_timeout: never, drain_timeout: 5m, missing_tolerance: 5m}
groups: {default: {target: 1, shrink: idle, idle_timeout: 60s}}
adopt: {"1-1": running}
steps:
- engine: {registered: ["1-1", "1-5", "1-6"], idle: ["1-5", "1-6"]}
- expect: {}
- advance: 50s
- engine: {idle: ["1-5"], busy: ["1-6"]}
- pods: {"1-5": running, "1-6": running}
- expect: {}
- state: {default: {counting: 3}}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {drain: ["1-5"]}
- advance: 10m
- expect_within: {drain: [], delete: ["1-5"]}
