scenario: a fleet that has worked backs off instead of halting, also after a crash, and then recovers
about: FAIL-1, FAIL-2, LIVE-2
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- advance: 10s
- pods: {1: failed}
- pods: {2: failed}
- pods: {3: failed}
- expect: {create: [1, 2, 3], lose: {1: app_failed, 2: app_failed, 3: app_failed}, delete: [1, 2, 3]}
- crash: {list: {}}
- advance: 30s
- pods: {1: failed}
- advance: 1m
- pods: {2: failed}
- expect: {create: [1, 2], lose: {1: app_failed, 2: app_failed}, delete: [1, 2]}
- state: {default: {counting: 0, unmet: [backing_off]}}
- advance: 2m
- pods: {3: running}
- engine: {registered: [3]}
- expect: {create: [3]}
- state: {default: {counting: 1, unmet: []}}
