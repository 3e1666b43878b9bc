scenario: without a failure window, failures accumulate over a year
about: FAIL-1 (failure_window never); failure tracker suite
config: {max_failures: 1, failure_window: never, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- engine: {registered: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {1: gone, 2: running}
- engine: {registered: [2]}
- expect: {lose: {1: app_failed}, delete: [1], create: [2]}
- advance: 9000h
- expect: {}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, delete: [2], halt: failure_budget}
