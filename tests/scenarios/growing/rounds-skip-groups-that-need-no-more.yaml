scenario: eight free slots are distributed round-robin, skipping groups that need no more, and each group gets consecutive ids
about: GROW-2, GROW-4; rounds a b c, a c, a c, a
config: {max_failures: 100}
groups: {a: {target: 0}, b: {target: 0}, c: {target: 0}}
steps:
- replies: {create: silence}
- target: {c: 9, a: 5, b: 1}
- advance: 2s
- expect: {create: {a: [1, 2, 3, 4], b: [5], c: [6, 7, 8]}}
- state: {a: {unmet: [ramp, waiting_for_answer]}, b: {unmet: [waiting_for_answer]}, c: {unmet: [ramp, waiting_for_answer]}}
- answer: {create: {6: ok}}
- expect: {create: {a: [9], c: [10]}}
- answer: {create: {1: ok}}
- expect: {create: {c: [11, 12]}}
