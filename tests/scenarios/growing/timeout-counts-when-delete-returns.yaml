scenario: a start timeout counts as a failure when its delete returns, and the loss is reported when the pod is seen gone
about: GROW-6, FAIL-2, END-1; an unclear answer charges nothing
config: {start_timeout: 5m, max_failures: 100, backoff_after: 2, backoff_first: 30s}
groups: {default: {target: 2}}
steps:
- pods: {1: pending, 2: pending}
- expect: {create: [1, 2]}
- replies: {delete: silence}
- advance: 5m
- expect: {delete: [1, 2], create: [3, 4]}
- pods: {3: running, 4: running}
- engine: {registered: [3, 4]}
- answer: {delete: {1: ok, 2: timeout}}
- target: {default: 3}
- expect: {create: [5]}
- pods: {2: terminating}
- target: {default: 4}
- expect: {}
- state: {default: {counting: 3, unmet: [backing_off, waiting_for_schedule]}}
- wake: 30s
- pods: {1: gone, 2: gone}
- expect: {lose: {1: start_timeout, 2: start_timeout}}
