scenario: after a successful probe, it takes backoff_after new failures to back off, and the delays restart
about: FAIL-2 (a probe that starts well ends the backoff and clears the count); backoff suite
config: {backoff_after: 2, backoff_first: 30s, max_failures: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed, 2: app_failed}, delete: [1, 2], create: [2]}
- advance: 30s
- expect: {create: [3]}
- pods: {1: gone, 2: gone, 3: running}
- engine: {registered: [3]}
- pods: {3: gone}
- expect: {lose: {3: deleted_by_other}, create: [4]}
- pods: {4: {failed: {exit_code: 1}}}
- expect: {lose: {4: app_failed}, delete: [4], create: [5]}
- pods: {5: {failed: {exit_code: 1}}}
- expect: {lose: {5: app_failed}, delete: [5]}
- wake: 30s
