scenario: a group in backoff does not block another group, which grows and replaces failed executors as usual
about: FAIL-2, GROW-2
config: {max_failures: 100}
groups: {a: {target: 2}, b: {target: 1}}
steps:
- pods: {1: {failed: {exit_code: 1}}, 2: {failed: {exit_code: 1}}}
- pods: {1: gone, 2: gone}
- expect: {create: {a: [1, 2, 4], b: [3]}, lose: {1: app_failed, 2: app_failed}, delete: [1, 2]}
- list: {}
- expect: {lose: {3: vanished, 4: vanished}, create: {b: [5]}}
- target: {b: 4}
- expect: {create: {b: [6, 7, 8]}}
- state: {a: {counting: 0, unmet: [backing_off]}, b: {counting: 4, unmet: [waiting_for_schedule]}}
- advance: 30s
- expect: {create: {a: [9]}}
