scenario: a 429 pauses all writes, even if a timeout in the same batch has already halved the window
about: GROW-4, GROW-3; the time-out itself makes no hold
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 40}
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8]}
- answer: {create: {1: timeout}}
- answer: {create: {2: throttled}}
- answer: {create: {3: ok, 4: ok, 5: ok, 6: ok, 7: ok, 8: ok}}
- expect: {}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {create: [1, 2, 9, 10, 11, 12, 13, 14, 15, 16]}
