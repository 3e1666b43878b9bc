scenario: the default budget is twice the group's configured maximum, however low its target is
about: FAIL-1; 2 x 2 = 4 failures are allowed
config: {backoff_after: 100, on_max_failures: halt}
groups: {default: {target: 1, maximum: 2}}
steps:
- list: {}
- list: {}
- list: {}
- list: {}
- expect: {create: [1, 2, 3, 4, 5], lose: {1: vanished, 2: vanished, 3: vanished, 4: vanished}}
- list: {}
- expect: {lose: {5: vanished}, halt: failure_budget}
