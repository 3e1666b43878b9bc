scenario: executors that never register are deleted after register_timeout, two of them start a backoff, and registrations under wrong names are refused
about: GROW-6 (register_timeout), SHRINK-3, FAIL-2; fault 37 (kuberay#865)
config: {register_timeout: 10m, max_failures: 100, backoff_after: 2, backoff_first: 30s}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [71, 72]}
- expect: {refuse: [71, 72], finding: [unknown_executor]}
- advance: 599999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1, 2], create: [3, 4]}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: start_timeout, 2: start_timeout}}
- pods: {3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3]}
- advance: 29999ms
- expect: {}
- advance: 1ms
- expect: {create: [5]}
