scenario: with a largest target of 1, three failures are allowed and the fourth halts the fleet
about: FAIL-1, GROW-5; max(3, 2 x 1)
config: {backoff_after: 100, on_max_failures: halt}
groups: {default: {target: 1}}
steps:
- list: {}
- list: {}
- list: {}
- expect: {create: [1, 2, 3, 4], lose: {1: vanished, 2: vanished, 3: vanished}}
- list: {}
- expect: {lose: {4: vanished}, halt: failure_budget}
- state: {default: {counting: 0, unmet: [halted]}}
