scenario: a 429 that arrives after an earlier hold has ended starts a new hold
about: GROW-4
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 40}
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8]}
- answer: {create: {1: throttled}}
- answer: {create: {3: ok, 4: ok, 5: ok}}
- advance: 5s
- expect: {create: [1, 9, 10]}
- answer: {create: {2: throttled}}
- answer: {create: {6: ok, 7: ok, 8: ok}}
- expect: {}
- state: {default: {unmet: [throttled, waiting_for_answer, waiting_for_schedule]}}
