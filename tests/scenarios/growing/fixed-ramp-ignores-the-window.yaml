scenario: a fixed ramp starts more than eight creates at once, limited only by its size
about: GROW-4
config: {ramp: {fixed: {size: 20, every: 1s}}, max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 30}
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20]}
- state: {default: {target: 30, counting: 20, in_flight: 20, unmet: [ramp, waiting_for_answer]}}
- advance: 1s
- expect: {create: [21, 22, 23, 24, 25, 26, 27, 28, 29, 30]}
