scenario: a listing older than the previous listing is discarded and requested again, and a listing at the same revision is not
about: SEE-2; polling suite (SPARK-36334), as in Spark, but nothing there asks again
config: {watch_silence: 24h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect_within: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- list: {1: running, 2: running}
- expect_within: {lose: {}, create: []}
- list: {revision: before 4, pods: {1: running}}
- advance: 1s
- expect_within: {lose: {}, create: [], list: 1}
- list: {1: running, 2: running}
- expect_within: {lose: {}, create: [], list: 0}
- list: {revision: before 10, pods: {1: running, 2: running}}
- advance: 1m
- expect_within: {lose: {}, create: [], list: 0}
- state: {default: {counting: 2, running: 2}}
