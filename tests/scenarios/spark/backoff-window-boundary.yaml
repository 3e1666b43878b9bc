scenario: startup failures exactly backoff_window apart do not add up, but those a millisecond closer do
about: FAIL-2 (backoff_window), FAIL-1; backoff suite (SPARK-34519), where exactly that old still counts
config: {backoff_after: 2, backoff_window: 10m, backoff_first: 30s, max_failures: 100, start_timeout: never}
groups: {a: {target: 1}, b: {target: 1}}
steps:
- expect: {create: {a: [1], b: [2]}}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: {a: [3]}}
- advance: 1ms
- pods: {1: gone, 2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, delete: [2], create: {b: [4]}}
- pods: {2: gone}
- advance: 599999ms
- pods: {3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3], create: {a: [5]}}
- pods: {3: gone, 4: pending}
- state: {b: {counting: 1}}
- pods: {5: {failed: {exit_code: 1}}}
- expect: {lose: {5: app_failed}, delete: [5]}
- state: {a: {target: 1, counting: 0, unmet: [backing_off]}}
