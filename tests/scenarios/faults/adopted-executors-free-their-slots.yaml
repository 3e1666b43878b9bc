scenario: adopted executors free their slots when they end, and the count is correct after each end
about: LIVE-1, GROW-1, GROW-2 (max_executors); faults 65 and 68 (tuist#11060, airflow#35675, airflow#36998)
config: {max_executors: 3, max_failures: 100, backoff_after: 1}
adopt: {"1-1": running, "1-2": running, "1-3": {running: {deleting: true}}}
groups: {default: {target: 3}}
steps:
- expect: {}
- state: {default: {target: 3, counting: 2, running: 2}}
- pods: {"1-3": gone}
- expect: {lose: {"1-3": deleted_by_other}, create: [1]}
- pods: {"1-1": gone}
- expect: {lose: {"1-1": deleted_by_other}, create: [2]}
- pods: {1: running}
- list: {1: running, 2: running}
- expect: {lose: {"1-2": deleted_by_other}, create: [3]}
- state: {default: {target: 3, counting: 3, running: 2}}
