scenario: a registered executor of the previous incarnation that no listing shows is missing after the tolerance, based on a listing requested for that purpose
about: END-3, LIVE-1, SHRINK-3; lifecycle suite (SPARK-33711), inclusive here and strict in Spark
config: {missing_tolerance: 30s, watch_silence: 24h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- target: {default: 1}
- expect_within: {create: [1]}
- crash: {list: {}}
- engine: {registered: ["1-1"]}
- expect_within: {create: [1], refuse: [], lose: {}, list: 0}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 29999ms
- expect: {}
- advance: 1ms
- expect: {list: 1}
- list: {1: running}
- expect_within: {lose: {"1-1": missing}, refuse: [], create: []}
- engine: {registered: ["1-1"]}
- expect_within: {refuse: ["1-1"], lose: {}}
