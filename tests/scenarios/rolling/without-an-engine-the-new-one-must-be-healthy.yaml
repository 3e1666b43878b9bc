scenario: with engine none, running executors are rolled, and the old executor is removed when its replacement has run for healthy_after
about: ROLL, FAIL-2, SHRINK-2; a drain is a delete there, and the surge is no excess meanwhile
config: {engine: none, healthy_after: 10s}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- advance: 1h
- expect: {create: [3]}
- pods: {3: pending}
- advance: 5m
- expect: {}
- pods: {3: running}
- expect: {}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: rolled}}
- state: {default: {target: 2, counting: 2, unmet: []}}
