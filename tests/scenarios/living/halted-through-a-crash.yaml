scenario: a halt survives a crash, and only the engine can lift it
about: LIVE-2, FAIL-1; what runs is adopted and goes on
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], halt: failure_budget}
- advance: 1m
- crash: {list: {"1-2": running}}
- engine: {registered: ["1-2"]}
- advance: 10m
- expect_within: {create: [], delete: [], lose: {}}
- state: {default: {target: 2, counting: 1, unmet: [halted]}}
- engine: {resume: true}
- expect: {create: [1]}
