scenario: failed pods that disappear a moment later are all counted, and the failure limit is exact
about: FAIL-1, END-1; fault 15 (SPARK-49868), where the limit of 40 was reached at executor 91
config: {max_failures: 2, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {1: gone}
- pods: {2: {failed: {exit_code: 1}}}
- pods: {2: gone}
- expect: {lose: {1: app_failed, 2: app_failed}, delete: [1, 2], create: [4, 5]}
- list: {3: {failed: {exit_code: 1}}, 4: running, 5: running}
- expect: {lose: {3: app_failed}, delete: [3], halt: failure_budget}
- list: {4: running, 5: running}
- expect: {}
- state: {default: {target: 3, counting: 2, running: 2}}
