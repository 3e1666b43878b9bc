scenario: retries are not blocked by a full cap, but wait for the next batch of a fixed ramp
about: GROW-2, GROW-4
config: {ramp: {fixed: {size: 2, every: 5s}}}
groups: {default: {target: 0, max_pending: 2}}
steps:
- replies: {create: {times: 2, with: conflict}}
- target: {default: 2}
- expect: {create: [1, 2]}
- advance: 1s
- wake: 4s
- advance: 4s
- expect: {create: [1, 2]}
