scenario: without an engine, a running executor is deleted as soon as its replacement has run for healthy_after
about: ROLL (engine none), SHRINK-2, FAIL-2 (healthy_after); roll plugin suite, which needs decommissioning
config: {engine: none, healthy_after: 10s, start_timeout: never, max_failures: 100}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- advance: 1h
- expect: {create: [3]}
- pods: {3: running}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: rolled}}
