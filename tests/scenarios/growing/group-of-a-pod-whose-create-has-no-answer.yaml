scenario: a pod whose create is unanswered belongs to the group for which it was requested
about: GROW-3, SEE-5; fault 76
config: {start_timeout: never, max_failures: 100}
groups: {a: {target: 0}, b: {target: 0}}
steps:
- replies: {create: silence}
- target: {a: 1, b: 1}
- expect: {create: {a: [1], b: [2]}}
- pods: {1: running, 2: pending}
- state: {a: {counting: 1, running: 1}, b: {counting: 1, pending: 1}}
