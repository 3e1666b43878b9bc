scenario: two startup failures exactly backoff_window apart are outside the window, and a millisecond less is inside
about: FAIL-2, FAIL-1
config: {max_failures: 100, backoff_after: 2, backoff_window: 10m}
groups: {a: {target: 1}, b: {target: 1}}
steps:
- pods: {1: {failed: {exit_code: 1}}, 2: {failed: {exit_code: 1}}}
- pods: {1: gone, 2: gone}
- expect: {create: {a: [1, 3], b: [2, 4]}, lose: {1: app_failed, 2: app_failed}, delete: [1, 2]}
- pods: {3: running, 4: running}
- advance: 599999ms
- pods: {3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3]}
- state: {a: {counting: 0, unmet: [backing_off]}}
- pods: {3: gone}
- advance: 1ms
- expect_within: {create: [5], delete: [4], lose: {}}
- pods: {4: gone}
- expect: {lose: {4: start_timeout}}
- target: {b: 2}
- expect: {create: {b: [6]}}
- state: {b: {counting: 2, unmet: [waiting_for_schedule]}}
