scenario: a failure from before a crash expires failure_window after it happened
about: LIVE-2, FAIL-1; exactly the window old it is forgotten
config: {max_failures: 1, failure_window: 10m, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [3]}
- advance: 4m
- target: {default: 2}
- crash: {list: {"1-2": running, "1-3": running}}
- engine: {registered: ["1-2", "1-3"]}
- advance: 6m
- pods: {"1-2": {failed: {exit_code: 1}}}
- expect: {lose: {"1-2": app_failed}, delete: ["1-2"], create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 599999ms
- pods: {"1-3": {failed: {exit_code: 1}}}
- expect_within: {lose: {"1-3": app_failed}, create: [], halt: failure_budget}
