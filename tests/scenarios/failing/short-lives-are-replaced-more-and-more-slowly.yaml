scenario: executors that repeatedly complete within a minute are replaced with increasing delays
about: FAIL-2; each place by itself, and no failure. One that works for a minute begins anew.
config: {short_life: 1m, backoff_first: 30s, backoff_max: 1m, max_failures: 0}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 20s
- pods: {1: succeeded}
- expect: {lose: {1: completed}, delete: [1], create: [3]}
- pods: {1: gone, 3: running}
- engine: {registered: [3]}
- advance: 20s
- pods: {3: succeeded}
- expect: {lose: {3: completed}, delete: [3]}
- state: {default: {counting: 1, unmet: [backing_off]}}
- pods: {3: gone}
- wake: 30s
- advance: 29999ms
- expect: {}
- advance: 1ms
- expect: {create: [4]}
- pods: {4: running}
- engine: {registered: [4]}
- advance: 59999ms
- pods: {4: succeeded}
- pods: {4: gone}
- advance: 59999ms
- expect: {lose: {4: completed}, delete: [4]}
- advance: 1ms
- expect: {create: [5]}
- pods: {5: running}
- engine: {registered: [5]}
- advance: 1m
- pods: {5: succeeded, 2: succeeded}
- expect: {lose: {2: completed, 5: completed}, delete: [2, 5], create: [6, 7]}
