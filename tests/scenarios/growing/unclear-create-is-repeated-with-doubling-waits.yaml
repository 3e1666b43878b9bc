scenario: a create that times out is retried after 1 s, 2 s and 4 s, always with the same id
about: GROW-3, GROW-4, SEE-4; a time-out is no hold, so another executor is asked for meanwhile
config: {max_failures: 1, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 3, with: timeout}}
- target: {default: 1}
- expect: {create: [1]}
- state: {default: {counting: 1, in_flight: 0, unmet: [waiting_for_answer]}}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {create: [1]}
- advance: 1999ms
- expect: {}
- wake: 1ms
- advance: 1ms
- expect: {create: [1]}
- replies: {create: ok}
- target: {default: 2}
- expect: {create: [2]}
- advance: 3999ms
- expect: {}
- advance: 1ms
- expect: {create: [1]}
- state: {default: {counting: 2, unmet: [waiting_for_schedule]}}
- advance: 5m
- expect: {}
