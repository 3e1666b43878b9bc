scenario: the delay keeps doubling while probes register and then crash, and starts over after one has run for short_life
about: FAIL-1, FAIL-2
config: {backoff_first: 30s, backoff_max: 5m, short_life: 1m, max_failures: 0, on_max_failures: back_off}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: failed}
- expect: {create: [1], lose: {1: app_failed}, delete: [1]}
- pods: {1: gone}
- advance: 30s
- expect: {create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- advance: 1s
- pods: {2: failed}
- expect: {lose: {2: app_failed}, delete: [2]}
- pods: {2: gone}
- advance: 59s
- state: {default: {counting: 0, unmet: [backing_off]}}
- advance: 1s
- expect: {create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- advance: 1m
- pods: {3: failed}
- expect: {lose: {3: app_failed}, delete: [3]}
- pods: {3: gone}
- advance: 30s
- expect: {create: [4]}
