scenario: with failure_window never, failures do not expire
about: FAIL-1
config: {max_failures: 1, failure_window: never, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {1: gone, 4: running}
- engine: {registered: [4]}
- expect: {create: [1, 2, 3, 4], lose: {1: app_failed}, delete: [1]}
- advance: 1000h
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, delete: [2], halt: failure_budget}
