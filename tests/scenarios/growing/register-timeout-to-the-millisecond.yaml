scenario: a running pod that has not registered is deleted after register_timeout, counted from when it was seen running
about: GROW-6, FAIL-2; it is a startup failure, and one that registers a millisecond sooner is kept
config: {start_timeout: 10m, register_timeout: 2m, max_failures: 100, backoff_after: 1, backoff_first: 30s}
groups: {default: {target: 2}}
steps:
- pods: {1: pending, 2: pending}
- advance: 1m
- pods: {1: running, 2: running}
- expect: {create: [1, 2]}
- state: {default: {counting: 2, unmet: [waiting_for_registration]}}
- wake: 2m
- advance: 119999ms
- engine: {registered: [2]}
- expect: {}
- advance: 1ms
- expect: {delete: [1], create: [3]}
- target: {default: 3}
- state: {default: {counting: 2, unmet: [backing_off, waiting_for_schedule]}}
- pods: {1: {failed: {exit_code: 143, deleting: true}}}
- expect: {lose: {1: start_timeout}}
