scenario: in a halted fleet, an unclear create that is no longer needed is resolved by a delete by name
about: GROW-3, FAIL-1
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- replies: {create: {times: 1, with: timeout}}
- target: {default: 2}
- list: {}
- expect: {create: [1, 2], lose: {1: vanished}, halt: failure_budget}
- advance: 1m
- expect: {}
- target: {default: 0}
- expect: {delete: [2]}
- state: {default: {counting: 0, unmet: [halted]}}
