scenario: the next incarnation inherits failures, a backoff and a halt, and only the engine can lift the halt
about: LIVE-2, FAIL-1, FAIL-2; faults 16 and 46
config: {max_failures: 2, backoff_after: 2, backoff_first: 30s}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed, 2: app_failed}, delete: [1, 2], create: [2]}
- crash: {list: {}}
- expect: {}
- state: {default: {counting: 0, unmet: [backing_off]}}
- advance: 29999ms
- expect: {}
- advance: 1ms
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], halt: failure_budget}
- crash: {list: {}}
- advance: 30m
- expect_within: {create: [], lose: {}}
- state: {default: {counting: 0, unmet: [halted]}}
- engine: {resume: true}
- expect_within: {create: [1]}
