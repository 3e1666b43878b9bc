scenario: the delete of a timed-out pod that is running by then gets a Conflict, so the pod survives and registers
about: GROW-6, SHRINK-1, SEE-5; nothing is charged, and with after_termination nothing was made in its place
config: {start_timeout: 5m, max_failures: 0, backoff_after: 1}
groups: {default: {target: 1, replace: after_termination}}
steps:
- pods: {1: pending}
- expect: {create: [1]}
- replies: {delete: conflict}
- advance: 5m
- expect: {delete: [1]}
- state: {default: {counting: 1, pending: 1, unmet: [starting]}}
- advance: 1m
- expect: {}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 1m
- expect: {}
- state: {default: {target: 1, counting: 1, running: 1, unmet: []}}
