scenario: AlreadyExists with the controller's own pod resolves the create and counts as seeing the pod, so its later absence is not vanished
about: GROW-3, GROW-5, END-1; deleted_by_other, no failure
config: {max_failures: 1, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: exists}}
- target: {default: 1}
- expect: {create: [1]}
- state: {default: {counting: 1, pending: 1, in_flight: 0, unmet: [waiting_for_schedule]}}
- advance: 2m
- expect: {}
- list: {}
- expect: {lose: {1: deleted_by_other}, create: [2]}
