scenario: a forbidden delete does not block the replacement, is retried, and is a finding until it succeeds
about: END-2, GROW-1, FAIL-3; faults 26 and 62 (apache-spark-on-k8s/spark#468, duckgres#452)
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- replies: {delete: forbidden}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], create: [2], finding: [refused]}
- pods: {2: running}
- engine: {registered: [2]}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1]}
- replies: {delete: ok}
- advance: 2s
- expect: {delete: [1]}
- pods: {1: {failed: {exit_code: 1, deleting: true}}}
- advance: 1h
- expect: {}
