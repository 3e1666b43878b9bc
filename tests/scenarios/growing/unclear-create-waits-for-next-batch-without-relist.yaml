scenario: an unclear create that waits for the next batch of a fixed ramp is resolved by its retry, and triggers no listing in the meantime
about: GROW-3, GROW-4, SEE-4
config: {max_failures: 100, relist_every: 1h, ramp: {fixed: {size: 1, every: 10s}}}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: timeout}}
- target: {default: 1}
- expect: {create: [1]}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {create: [1]}
- advance: 1m
- expect: {}
