scenario: three timeouts in one batch halve the window once, and the timeout of a later create halves it again
about: GROW-4, GROW-3; 8 halves to 4, two successes make it 6, the later one halves it to 3
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 30}
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8]}
- answer: {create: {1: timeout, 2: timeout, 3: timeout}}
- expect: {}
- state: {default: {counting: 8, in_flight: 5, unmet: [ramp, waiting_for_answer]}}
- answer: {create: {4: ok}}
- expect: {create: [9]}
- answer: {create: {5: ok}}
- expect: {create: [10, 11]}
- answer: {create: {6: timeout}}
- expect: {create: [12]}
- answer: {create: {9: timeout}}
- expect: {}
- answer: {create: {7: ok, 8: ok}}
- expect: {create: [13, 14]}
- state: {default: {in_flight: 5}}
