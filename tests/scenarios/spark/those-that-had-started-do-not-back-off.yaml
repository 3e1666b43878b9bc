scenario: executors that fail after registering never cause a backoff
about: FAIL-2 (started well), FAIL-1; backoff suite (failures of started executors)
config: {backoff_after: 1, max_failures: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {failed: {exit_code: 1}}, 2: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed, 2: app_failed}, delete: [1, 2], create: [3, 4]}
- engine: {registered: [3]}
- pods: {3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3], create: [5]}
