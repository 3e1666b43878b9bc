scenario: a fleet that is both halted and in backoff creates no probe, and reports the halt as the reason
about: FAIL-1, FAIL-2; nothing changes by time alone
config: {max_failures: 1, backoff_after: 2}
groups: {default: {target: 2}}
steps:
- list: {}
- expect: {create: [1, 2], lose: {1: vanished, 2: vanished}, halt: failure_budget}
- state: {default: {target: 2, counting: 0, unmet: [halted]}}
- wake: never
- advance: 30m
- expect: {}
