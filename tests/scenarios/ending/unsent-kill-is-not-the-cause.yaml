scenario: a kill that could not be issued before the pod was seen terminating is not the cause
about: END-1, GROW-4. All effects are held by a throttled create; one pod is gone, one is seen terminating.
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- expect: {create: [1, 2, 3]}
- replies: {create: {times: 1, with: {throttled: {retry_after: 1m}}}}
- target: {default: 4}
- expect: {create: [4]}
- engine: {kill: [1, 2, 3]}
- expect: {}
- pods: {1: gone, 2: terminating}
- expect: {lose: {1: deleted_by_other}}
- pods: {2: gone}
- expect: {lose: {2: deleted_by_other}}
- target: {default: 0}
- advance: 1m
- expect_within: {delete: [3]}
- pods: {3: gone}
- expect_within: {lose: {3: killed}}
