scenario: with a tolerance of zero, a listing is requested as soon as an unseen executor registers
about: END-3 (a zero time means at once); faults 3 and 63
config: {missing_tolerance: 0s, watch_silence: 24h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- advance: 10s
- replies: {create: silence}
- target: {default: 1}
- engine: {registered: [1]}
- expect: {create: [1], list: 1}
- list: {}
- expect_within: {lose: {1: missing}}
