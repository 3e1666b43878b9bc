scenario: with at_once 2, two executors are rolled per interval, and each old executor is removed when a replacement has started successfully
about: ROLL (at_once, lowest_id); roll plugin suite, where at most one is chosen
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {default: {target: 3, roll: {every: 1h, at_once: 2, policy: lowest_id}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- advance: 1h
- expect: {create: [4, 5]}
- pods: {4: running, 5: running}
- engine: {registered: [4, 5]}
- expect: {drain: [1, 2]}
- engine: {drained: [1, 2]}
- pods: {1: gone, 2: gone}
- expect: {delete: [1, 2], lose: {1: rolled, 2: rolled}}
- state: {default: {target: 3, counting: 3, running: 3}}
