scenario: without an engine, an executor has started successfully after running for exactly healthy_after
about: FAIL-2, END-4; a millisecond less is a startup failure
config: {engine: none, healthy_after: 10s, max_failures: 100, backoff_after: 1}
groups: {a: {target: 1}, b: {target: 1}}
steps:
- pods: {1: running, 2: running}
- expect: {create: {a: [1], b: [2]}}
- state: {a: {running: 1, unmet: [waiting_for_registration]}}
- wake: 10s
- advance: 9999ms
- pods: {1: succeeded}
- pods: {1: gone}
- expect: {lose: {1: {start_failed: {reason: exited}}}, delete: [1]}
- state: {a: {counting: 0, unmet: [backing_off]}}
- advance: 1ms
- state: {b: {running: 1, unmet: []}}
- pods: {2: {failed: {exit_code: 1}}}
- pods: {2: gone, 3: running}
- expect: {lose: {2: app_failed}, delete: [2], create: {b: [3]}}
- advance: 10s
- pods: {3: succeeded}
- expect: {lose: {3: completed}, delete: [3], create: {b: [4]}}
