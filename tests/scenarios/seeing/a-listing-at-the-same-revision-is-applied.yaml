scenario: a listing at exactly the revision of the previous listing is not stale
about: SEE-2. Spark SRC-5 (SPARK-36334 and its follow-up); equal is accepted, and asks for no other listing.
config: {relist_every: 1h, watch_silence: 1h, max_failures: 100}
groups: {default: {target: 1}}
steps:
- expect_within: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- list: {1: running}
- expect: {}
- list: {revision: before 5, pods: {1: running}}
- advance: 10s
- expect: {}
- state: {default: {counting: 1, running: 1}}
