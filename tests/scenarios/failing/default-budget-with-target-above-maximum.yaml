scenario: the default budget is twice the configured maximum, even if the target is higher
about: FAIL-1
config: {backoff_after: 100, on_max_failures: halt}
groups: {default: {target: 2, maximum: 2}}
steps:
- target: {default: 3}
- list: {}
- expect: {create: [1, 2, 3, 4, 5, 6], lose: {1: vanished, 2: vanished, 3: vanished}}
- list: {4: pending}
- expect: {lose: {5: vanished, 6: vanished}, halt: failure_budget}
