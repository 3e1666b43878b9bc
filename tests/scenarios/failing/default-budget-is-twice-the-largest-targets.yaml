scenario: the default budget is twice the sum of the groups' largest targets so far, and does not shrink with them
about: FAIL-1; 2 x (1 + 2) = 6 failures are allowed
config: {backoff_after: 100, on_max_failures: halt}
groups: {a: {target: 1}, b: {target: 2}}
steps:
- expect: {create: {a: [1], b: [2, 3]}}
- list: {}
- expect: {lose: {1: vanished, 2: vanished, 3: vanished}, create: {a: [4], b: [5, 6]}}
- target: {a: 0, b: 1}
- pods: {6: running}
- engine: {registered: [6]}
- list: {6: running}
- expect: {lose: {4: vanished, 5: vanished}}
- pods: {6: {failed: {exit_code: 1}}}
- pods: {6: gone}
- expect: {lose: {6: app_failed}, delete: [6], create: {b: [7]}}
- list: {}
- expect: {lose: {7: vanished}, halt: failure_budget}
