scenario: a fleet suspended during a backoff creates no probe, and continues the backoff when resumed
about: SHRINK-4 (suspend), FAIL-2; ask 20, faults 16 and 40
config: {backoff_after: 1, backoff_first: 30s, max_failures: 100, drain_timeout: 5m}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {failed: {exit_code: 1}}, 2: running}
- engine: {registered: [2]}
- expect: {lose: {1: app_failed}, delete: [1]}
- pods: {1: gone}
- suspend: true
- expect: {drain: [2]}
- engine: {drained: [2]}
- pods: {2: gone}
- expect: {delete: [2], lose: {2: released}}
- advance: 1h
- expect: {}
- state: {default: {counting: 0, unmet: [suspended]}}
- suspend: false
- expect: {create: [3]}
- engine: {registered: [3]}
- expect: {create: [4]}
