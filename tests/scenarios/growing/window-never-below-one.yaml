scenario: however often creates time out, one create at a time is still attempted
about: GROW-4, GROW-3; 2 halves to 1, and 1 stays
config: {max_in_flight: 2, max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 4, with: timeout}}
- target: {default: 2}
- expect: {create: [1, 2]}
- replies: {create: silence}
- advance: 1s
- expect: {create: [1]}
- answer: {create: {1: timeout}}
- expect: {create: [2]}
- answer: {create: {2: ok}}
- advance: 2s
- expect: {create: [1]}
