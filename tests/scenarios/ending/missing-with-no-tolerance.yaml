scenario: with missing_tolerance 0, the listing is requested at once, and a listing started at the moment of registration counts
about: END-3, END-4. A zero time means at once.
config: {missing_tolerance: 0s, relist_every: 1h, watch_silence: 1h, max_failures: 0}
groups: {default: {target: 0}}
steps:
- advance: 1m
- replies: {create: silence}
- target: {default: 1}
- engine: {registered: [1]}
- expect: {create: [1], list: 1}
- list: {}
- expect: {lose: {1: missing}, create: [2]}
