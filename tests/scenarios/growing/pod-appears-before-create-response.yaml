scenario: seeing the pod resolves an unanswered create, and a late unclear response causes no retry
about: GROW-3, SEE-5
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 2}
- expect: {create: [1, 2]}
- state: {default: {counting: 2, in_flight: 2, unmet: [waiting_for_answer]}}
- pods: {1: running}
- engine: {registered: [1, 2]}
- answer: {create: {1: timeout, 2: timeout}}
- advance: 20s
- expect: {}
- state: {default: {counting: 2, in_flight: 0}}
