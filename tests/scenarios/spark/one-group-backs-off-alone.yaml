scenario: a group in backoff blocks no other group, and each group has its own failure count
about: FAIL-2 (other groups are not held up); backoff suite, where all profiles share one slot
config: {backoff_after: 2, backoff_first: 30s, max_failures: 100}
groups: {a: {target: 1}, b: {target: 1}}
steps:
- expect: {create: {a: [1], b: [2]}}
- pods: {1: {failed: {exit_code: 1}}, 2: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed, 2: app_failed}, delete: [1, 2], create: {a: [3], b: [4]}}
- pods: {3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3]}
- target: {a: 4, b: 4}
- expect: {create: {b: [5, 6, 7]}}
- advance: 30s
- expect: {create: {a: [8]}}
