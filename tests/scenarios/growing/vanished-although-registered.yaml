scenario: a created and registered executor whose pod no listing shows has vanished too, and is replaced at once
about: GROW-5, FAIL-1, FAIL-2; a failure for the budget, but none of a start
config: {max_failures: 1, backoff_after: 1, missing_tolerance: 30s}
groups: {default: {target: 2}}
steps:
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- list: {1: running}
- expect: {lose: {2: vanished}, create: [3]}
- engine: {registered: [2]}
- expect: {refuse: [2]}
- engine: {registered: [3]}
- list: {1: running}
- expect: {lose: {3: vanished}, halt: failure_budget}
- state: {default: {counting: 1, unmet: [halted]}}
