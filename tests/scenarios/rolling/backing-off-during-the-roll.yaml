scenario: two failed replacements put the group in backoff, and the probe that starts successfully is the replacement
about: ROLL, FAIL-2
config: {backoff_after: 2, backoff_window: 10m, backoff_first: 30s, backoff_max: 5m, max_failures: 100}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- pods: {3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3], create: [4]}
- pods: {3: gone, 4: {failed: {exit_code: 1}}}
- expect: {lose: {4: app_failed}, delete: [4]}
- pods: {4: gone}
- state: {default: {target: 2, counting: 2, unmet: [backing_off]}}
- advance: 29999ms
- expect: {}
- advance: 1ms
- expect: {create: [5]}
- pods: {5: running}
- expect: {}
- engine: {registered: [5]}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 2, unmet: []}}
