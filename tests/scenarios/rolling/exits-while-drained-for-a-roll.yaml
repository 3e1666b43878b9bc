scenario: during its drain, an old executor is rolled if it exits with 0, a failure if it exits with 3, and deleted_by_other if another client deletes it
about: ROLL, END-1, END-2, FAIL-2; causes of an end in the middle of a drain
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 3, roll: {every: 1h, at_once: 3, policy: lowest_id}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- advance: 1h
- expect: {create: [4, 5, 6]}
- pods: {4: running, 5: running, 6: running}
- engine: {registered: [4, 5, 6]}
- expect: {drain: [1, 2, 3]}
- pods: {1: succeeded, 2: {failed: {exit_code: 3}}, 3: gone}
- expect: {lose: {1: rolled, 2: {app_failed: {exit_code: 3}}, 3: deleted_by_other}, delete: [1, 2]}
- pods: {1: gone, 2: gone}
- expect: {}
- state: {default: {target: 3, counting: 3, unmet: []}}
