scenario: the delay between probes doubles up to backoff_max, counted from when the previous probe was requested
about: FAIL-2 (backoff_first, backoff_max, since the last probe); backoff suite (delays)
config: {backoff_after: 1, backoff_first: 30s, backoff_max: 100s, max_failures: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1]}
- advance: 30s
- expect: {create: [2]}
- advance: 59999ms
- pods: {1: gone, 2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, delete: [2]}
- wake: 1ms
- advance: 1ms
- expect: {create: [3]}
- pods: {2: gone, 3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3]}
- advance: 99999ms
- expect: {}
- advance: 1ms
- expect: {create: [4]}
- pods: {3: gone}
- advance: 200s
- pods: {4: {failed: {exit_code: 1}}}
- expect: {lose: {4: app_failed}, delete: [4], create: [5]}
