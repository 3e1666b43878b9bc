scenario: max_deletes limits the deletion of excess executors, but not kills, releases or startup timeouts
about: SHRINK-5 (by SHRINK-1, idle or a lowered target), SHRINK-2, GROW-6; fault 39
config: {max_deletes: {size: 1, every: 1m}, pending_protection: 60s, start_timeout: 90s, max_failures: 100, backoff_after: 100}
groups: {default: {target: 5}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: running, 2: running, 3: pending, 4: pending, 5: pending}
- engine: {registered: [1, 2]}
- advance: 60s
- target: {default: 2}
- expect: {delete: [5]}
- engine: {kill: [1], release: [2]}
- expect: {delete: [1], drain: [2]}
- target: {default: 0}
- advance: 30s
- expect: {delete: [3, 4]}
- pods: {3: gone, 4: gone, 5: gone}
- expect: {lose: {3: start_timeout, 4: start_timeout, 5: shrunk}}
