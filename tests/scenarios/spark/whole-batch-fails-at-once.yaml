scenario: when every executor of a batch fails during startup, the group backs off and sends a single probe first
about: FAIL-2, FAIL-1, END-2; allocator suite, where Spark asks for the whole batch again at once
config: {backoff_after: 2, backoff_first: 30s, max_failures: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- advance: 5s
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [4]}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, delete: [2]}
- advance: 2s
- pods: {3: {failed: {exit_code: 1}}, 4: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed, 4: app_failed}, delete: [3, 4]}
- pods: {1: gone, 2: gone, 3: gone, 4: gone}
- wake: 28s
- advance: 27999ms
- expect: {}
- advance: 1ms
- expect: {create: [5]}
- pods: {5: running}
- expect: {}
- engine: {registered: [5]}
- expect: {create: [6, 7]}
