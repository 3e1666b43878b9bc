scenario: a failure exactly failure_window old expires, so the next failure does not exceed the budget
about: FAIL-1 (failure_window); failure tracker suite, where exactly that old still counts
config: {max_failures: 2, failure_window: 1h, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- engine: {registered: [2]}
- pods: {2: {failed: {exit_code: 1}}}
- pods: {1: gone, 2: gone, 3: running}
- engine: {registered: [3]}
- expect: {lose: {1: app_failed, 2: app_failed}, delete: [1, 2], create: [2, 3]}
- advance: 1h
- pods: {3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3], create: [4]}
