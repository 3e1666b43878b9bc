scenario: executors removed as excess or idle are shrunk, those replaced by a rollout are rolled, and none is a failure
about: END-1, END-4, SHRINK-1, SHRINK-2, ROLL. Each seen gone after our delete.
config: {max_failures: 0, backoff_after: 1, pending_protection: 0s}
groups: {a: {target: 2, shrink: idle, idle_timeout: 0s}, b: {target: 1, roll: {every: 1m}}}
steps:
- expect: {create: {a: [1, 2], b: [3]}}
- pods: {1: running, 2: pending, 3: running}
- engine: {registered: [1, 3]}
- target: {a: 1}
- expect: {delete: [2]}
- pods: {2: gone}
- engine: {idle: [1]}
- target: {a: 0}
- engine: {drained: [1]}
- pods: {1: gone}
- expect: {lose: {1: shrunk, 2: shrunk}, drain: [1], delete: [1]}
- advance: 1m
- expect: {create: {b: [4]}}
- pods: {4: running}
- engine: {registered: [4]}
- engine: {drained: [3]}
- pods: {3: {failed: {exit_code: 143, deleting: true}}}
- expect: {drain: [3], delete: [3], lose: {3: rolled}}
