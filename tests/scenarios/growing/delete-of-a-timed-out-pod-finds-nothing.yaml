scenario: NotFound on the delete of a timed-out pod means that it is gone, with the timeout as its cause
about: GROW-6, END-2, FAIL-1
config: {start_timeout: 5m, max_failures: 0, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: pending}
- expect: {create: [1]}
- replies: {delete: not_found}
- advance: 5m
- expect: {delete: [1], lose: {1: start_timeout}, create: [2], halt: failure_budget}
