scenario: an executor of a removed group that fails while draining is a failure, and is not replaced
about: SHRINK-4, END-1
config: {drain_timeout: 5m, max_failures: 10, backoff_after: 100}
groups: {a: {target: 1}, b: {target: 1}}
steps:
- expect: {create: {a: [1], b: [2]}}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- remove_group: a
- expect: {drain: [1]}
- pods: {1: {failed: {exit_code: 3}}}
- expect: {lose: {1: {app_failed: {exit_code: 3}}}, delete: [1]}
- pods: {1: gone}
- advance: 10m
- expect: {}
