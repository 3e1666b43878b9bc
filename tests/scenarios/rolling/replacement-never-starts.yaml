scenario: a replacement that is pending for start_timeout is deleted and recreated, and the old executor stays
about: ROLL, GROW-6, SHRINK-1; a surge is no excess, however long it is pending
config: {start_timeout: 10m, pending_protection: 60s, max_failures: 100}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- pods: {3: pending}
- state: {default: {target: 2, counting: 3, pending: 1, unmet: [starting]}}
- advance: 599999ms
- expect: {}
- advance: 1ms
- expect: {delete: [3], create: [4]}
- pods: {3: gone, 4: pending}
- expect: {lose: {3: start_timeout}}
- advance: 5m
- expect: {}
- state: {default: {target: 2, counting: 3, running: 2, pending: 1}}
