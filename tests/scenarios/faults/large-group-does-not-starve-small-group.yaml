scenario: a large growing group delays a small group by at most one round
about: GROW-2 (in rounds), GROW-4; faults 42, 92 and 94 (kuberay#3909)
config: {max_failures: 100}
groups: {huge: {target: 0}, tiny: {target: 0}}
steps:
- replies: {create: silence}
- target: {huge: 100, tiny: 2}
- advance: 2s
- expect: {create: {huge: [1, 2, 3, 4, 5, 6], tiny: [7, 8]}}
- answer: {create: {1: ok}}
- expect: {create: {huge: [9, 10]}}
- target: {tiny: 3}
- answer: {create: {7: ok}}
- expect: {create: {huge: [11], tiny: [12]}}
