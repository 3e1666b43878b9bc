scenario: a failure that is exactly failure_window old expires, and a failure a millisecond younger does not
about: FAIL-1; more than max_failures within the window halt
config: {max_failures: 1, failure_window: 10m, backoff_after: 100}
groups: {default: {target: 4}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {1: gone, 5: running}
- engine: {registered: [5]}
- expect: {create: [1, 2, 3, 4, 5], lose: {1: app_failed}, delete: [1]}
- advance: 10m
- pods: {2: {failed: {exit_code: 1}}}
- pods: {2: gone, 6: running}
- engine: {registered: [6]}
- expect: {lose: {2: app_failed}, delete: [2], create: [6]}
- advance: 599999ms
- pods: {3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3], halt: failure_budget}
