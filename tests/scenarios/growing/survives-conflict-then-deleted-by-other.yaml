scenario: an executor that did not register in time survives a Conflict, and is not a failure if another client deletes it before it is seen again
about: GROW-6, SHRINK-1, END-1. What is charged is what is told. Found by seed 44237.
config: {register_timeout: 60s, max_failures: 100, backoff_after: 1, backoff_first: 30s}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- expect: {create: [1]}
- replies: {delete: silence}
- advance: 60s
- expect: {delete: [1], create: [2]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- answer: {delete: {1: conflict}}
- pods: {1: terminating}
- expect: {}
- state: {default: {counting: 1, unmet: [waiting_for_schedule]}}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}}
- target: {default: 2}
- expect: {create: [3]}
