scenario: without an engine, an executor that runs for healthy_after has started successfully, and a millisecond less is a startup failure
about: FAIL-2 (engine none, healthy_after, exited); faults 16 and 88
config: {engine: none, healthy_after: 10s, max_failures: 100, backoff_after: 1, backoff_first: 30s}
groups: {a: {target: 1}, b: {target: 1}, c: {target: 1}}
steps:
- expect: {create: {a: [1], b: [2], c: [3]}}
- advance: 5s
- pods: {1: running, 2: running, 3: running}
- advance: 9999ms
- pods: {1: succeeded}
- expect: {lose: {1: {start_failed: {reason: exited}}}, delete: [1]}
- advance: 1ms
- pods: {2: succeeded, 3: {failed: {exit_code: 1}}}
- expect: {lose: {2: completed, 3: app_failed}, delete: [2, 3], create: {b: [4], c: [5]}}
- state: {a: {target: 1, counting: 0, unmet: [backing_off]}}
