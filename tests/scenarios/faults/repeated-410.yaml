scenario: watches that repeatedly end with 410 cause relists and never stop the controller, which acts on the last listing
about: SEE-4; faults 11, 45, 67 and 83 (SPARK-33349, FLINK-20417, airflow#23521, kube-rs#1615)
config: {watch_silence: 24h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect_within: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {}
- watch: expired
- advance: 1m
- expect_within: {list: 1, lose: {}, create: []}
- list: {1: running, 2: running}
- watch: expired
- advance: 1m
- expect_within: {list: 1, lose: {}, create: []}
- list: {1: running, 2: running}
- watch: expired
- advance: 2m
- expect_within: {list: 1, lose: {}, create: []}
- list: {1: running}
- expect_within: {lose: {2: deleted_by_other}, create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- state: {default: {target: 2, counting: 2, running: 2}}
