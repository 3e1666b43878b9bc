scenario: a failed executor does not count toward max_executors, and is replaced before its pod is gone
about: GROW-2, GROW-1; fault 72
config: {max_executors: 2, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [3]}
