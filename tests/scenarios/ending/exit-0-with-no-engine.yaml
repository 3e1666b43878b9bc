scenario: without an engine, exit code 0 is completed after running for exactly healthy_after, and start_failed a millisecond earlier
about: END-1, FAIL-2. The pod's running is what counts, not its age.
config: {engine: none, healthy_after: 10s, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: pending, 2: pending}
- advance: 1m
- pods: {1: running}
- advance: 1ms
- pods: {2: running}
- advance: 9999ms
- pods: {1: succeeded, 2: succeeded}
- expect: {lose: {1: completed, 2: {start_failed: {reason: exited}}}, delete: [1, 2], create: [3, 4]}
