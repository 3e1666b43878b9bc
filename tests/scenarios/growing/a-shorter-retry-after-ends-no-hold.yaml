scenario: a second 429 with a shorter Retry-After does not shorten the first hold
about: GROW-4
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 3}
- expect: {create: [1, 2, 3]}
- answer: {create: {1: {throttled: {retry_after: 10s}}}}
- answer: {create: {2: {throttled: {retry_after: 2s}}}}
- answer: {create: {3: ok}}
- advance: 9999ms
- expect: {}
- state: {default: {counting: 3, in_flight: 0, unmet: [throttled, waiting_for_schedule]}}
- advance: 1ms
- expect: {create: [1, 2]}
