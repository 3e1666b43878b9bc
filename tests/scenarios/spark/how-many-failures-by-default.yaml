scenario: without max_failures, the policy `halt` stops a fleet when its failures exceed twice the sum of its groups' largest targets
about: FAIL-1 (default of max_failures, maximum); failure tracker suite, Spark's default is the same
config: {backoff_after: 100, on_max_failures: halt}
groups: {a: {target: 2}, b: {target: 0}}
steps:
- expect: {create: {a: [1, 2]}}
- target: {a: 1, b: 1}
- expect: {create: {b: [3]}}
- target: {b: 0}
- engine: {registered: [1, 2, 3]}
- pods: {1: {failed: {exit_code: 1}}, 2: {failed: {exit_code: 1}}, 3: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed, 2: app_failed, 3: app_failed}, delete: [1, 2, 3], create: {a: [4]}}
- engine: {registered: [4]}
- pods: {4: {failed: {exit_code: 1}}}
- engine: {registered: [5]}
- pods: {5: {failed: {exit_code: 1}}}
- engine: {registered: [6]}
- pods: {6: {failed: {exit_code: 1}}}
- engine: {registered: [7]}
- expect: {lose: {4: app_failed, 5: app_failed, 6: app_failed}, delete: [4, 5, 6], create: {a: [5, 6, 7]}}
- pods: {7: {failed: {exit_code: 1}}}
- expect: {lose: {7: app_failed}, delete: [7], halt: failure_budget}
