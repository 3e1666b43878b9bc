scenario: executors that never start are retried a bounded number of times with backoff, and then the fleet reports a halt
about: FAIL-2, FAIL-1; fault 16 (SPARK-29771)
config: {max_failures: 4, backoff_after: 2, backoff_first: 30s, backoff_max: 5m, failure_window: 1h}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {1: gone}
- pods: {2: {failed: {exit_code: 1}}}
- pods: {2: gone}
- expect: {lose: {1: app_failed, 2: app_failed}, delete: [1, 2], create: [2]}
- advance: 30s
- pods: {3: {failed: {exit_code: 1}}}
- pods: {3: gone}
- expect: {lose: {3: app_failed}, delete: [3], create: [3]}
- advance: 60s
- pods: {4: {failed: {exit_code: 1}}}
- pods: {4: gone}
- expect: {lose: {4: app_failed}, delete: [4], create: [4]}
- advance: 2m
- expect: {create: [5]}
- pods: {5: {failed: {exit_code: 1}}}
- pods: {5: gone}
- expect: {lose: {5: app_failed}, delete: [5], halt: failure_budget}
- advance: 50m
- expect: {}
- state: {default: {target: 1, counting: 0, unmet: [halted]}}
