scenario: an executor that registered before its pod was seen is not missing if a listing shows it, however late
about: END-3, SEE-3. One was never answered, one is of an earlier incarnation.
config: {missing_tolerance: 30s, max_failures: 0}
groups: {default: {target: 1}}
adopt: {}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1, "1-7"]}
- replies: {create: silence}
- target: {default: 3}
- expect: {create: [2, 3]}
- engine: {registered: [2]}
- advance: 1m
- list: {1: running, 2: running, "1-7": running}
- expect_within: {lose: {}, delete: [], refuse: []}
- state: {default: {running: 3}}
- pods: {"1-7": gone}
- expect_within: {lose: {"1-7": deleted_by_other}}
