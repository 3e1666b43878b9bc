scenario: resume lifts the halt and the backoff
about: FAIL-1, FAIL-2
config: {max_failures: 1, backoff_after: 2}
groups: {default: {target: 2}}
steps:
- list: {}
- expect: {create: [1, 2], lose: {1: vanished, 2: vanished}, halt: failure_budget}
- state: {default: {target: 2, counting: 0, unmet: [halted]}}
- engine: {resume: true}
- expect: {create: [3, 4]}
