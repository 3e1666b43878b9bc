scenario: max_deletes does not limit the deletes of pods that never started or have finished
about: SHRINK-5, GROW-6, END-2; only an excess is
config: {max_deletes: {size: 1, every: 1h}, start_timeout: 5m, max_failures: 10, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: pending, 2: pending, 3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3], create: [4]}
- pods: {4: running}
- engine: {registered: [4]}
- advance: 5m
- expect_within: {delete: [1, 2], create: [5, 6]}
