scenario: the fixed ramp gives each group its own batch and is never halved, but a hold stops it
about: GROW-4, GROW-2; ids in one run per group
config: {ramp: {fixed: {size: 3, every: 2s}}, max_failures: 100}
groups: {a: {target: 4}, b: {target: 7}}
steps:
- expect: {create: {a: [1, 2, 3], b: [4, 5, 6]}}
- state: {a: {unmet: [ramp, waiting_for_schedule]}, b: {unmet: [ramp, waiting_for_schedule]}}
- wake: 2s
- replies: {create: {times: 1, with: timeout}}
- advance: 1999ms
- expect: {}
- advance: 1ms
- expect: {create: {a: [7], b: [8, 9, 10]}}
- replies: {create: {times: 1, with: {throttled: {retry_after: 5s}}}}
- advance: 1999ms
- expect: {create: {a: [7]}}
- state: {b: {counting: 6, unmet: [throttled, waiting_for_schedule]}}
- replies: {create: ok}
- advance: 4001ms
- expect: {create: {a: [7], b: [11]}}
