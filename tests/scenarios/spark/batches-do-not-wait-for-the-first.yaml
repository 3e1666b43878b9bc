scenario: a batch is sent at each interval, even if no pod of the previous batch was seen
about: GROW-4 (ramp fixed), GROW-2; allocator suite, where Spark asks for no second batch before the first has finished
config: {ramp: {fixed: {size: 5, every: 1s}}, max_failures: 100}
groups: {default: {target: 11}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- wake: 1s
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {create: [6, 7, 8, 9, 10]}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {create: [11]}
- advance: 5s
- expect: {}
- state: {default: {target: 11, counting: 11}}
