scenario: with relist_every never, no listing is requested for a day, and events alone keep the state current
about: SEE-4, END-1; polling suite (SPARK-36462), where the missing are then never found
config: {relist_every: never, watch_silence: 48h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect_within: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- advance: 24h
- expect: {}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [2]}
