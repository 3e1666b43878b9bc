scenario: neither the successful start of an executor requested before the backoff nor a changed target ends the backoff
about: FAIL-2; backoff suite (started executors requested before)
config: {backoff_after: 2, backoff_first: 30s, max_failures: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [4]}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, delete: [2]}
- pods: {1: gone, 2: gone, 3: running, 4: running}
- engine: {registered: [3, 4]}
- expect: {}
- target: {default: 6}
- expect: {}
- target: {default: 5}
- expect: {}
- state: {default: {target: 5, counting: 2, unmet: [backing_off]}}
- wake: 30s
- advance: 30s
- expect: {create: [5]}
- target: {default: 9}
- expect: {}
