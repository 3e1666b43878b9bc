scenario: two startup failures that are a millisecond less than backoff_window apart start a backoff
about: FAIL-2 (backoff_window); backoff suite (SPARK-34519)
config: {backoff_after: 2, backoff_window: 10m, backoff_first: 30s, max_failures: 100, start_timeout: never}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [2]}
- pods: {1: gone}
- advance: 599999ms
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, delete: [2]}
- wake: 30s
