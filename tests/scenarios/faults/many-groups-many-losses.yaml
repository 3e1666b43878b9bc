scenario: three groups lose executors in different ways at once, and each replaces them according to its own settings
about: GROW-1 (replace), GROW-2, FAIL-2, END-1; faults 42, 89 and 94
config: {backoff_after: 1, backoff_first: 30s, max_failures: 100}
groups: {a: {target: 2}, b: {target: 2, replace: after_termination}, c: {target: 2}}
steps:
- expect: {create: {a: [1, 2], b: [3, 4], c: [5, 6]}}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running}
- engine: {registered: [1, 2, 3, 4, 5]}
- list: {1: running, 2: {failed: {exit_code: 1}}, 3: {running: {deleting: true}}, 4: running, 5: running, 6: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed, 6: app_failed}, delete: [2, 6], drain: [3], create: {a: [7]}}
- state: {a: {counting: 2}, b: {counting: 1, unmet: [waiting_for_termination]}, c: {counting: 1, unmet: [backing_off]}}
- pods: {3: gone, 2: gone, 6: gone}
- expect: {lose: {3: deleted_by_other}, create: {b: [8]}}
- advance: 30s
- expect: {create: {c: [9]}}
