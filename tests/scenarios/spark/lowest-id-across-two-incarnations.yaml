scenario: an executor of an earlier incarnation has a lower id than any executor of the current incarnation
about: ROLL (lowest_id); roll plugin suite (ID)
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
adopt: {"1-9": running}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1, "1-9"]}
- advance: 1h
- expect: {create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- expect: {drain: ["1-9"]}
