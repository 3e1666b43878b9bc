scenario: a relist every relist_every finds the changes that the watch lost permanently
about: SEE-4, GROW-5. Fault 84 (kubernetes#76624), an event lost for good is repaired by the next listing.
config: {relist_every: 5m, watch_silence: 1h, max_failures: 100, backoff_after: 100, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect_within: {create: [1, 2]}
- pods: {1: running, 2: pending}
- engine: {registered: [1]}
- expect: {}
- advance: 299999ms
- expect: {}
- advance: 1ms
- expect_within: {list: 1, lose: {}, create: []}
- list: {1: running}
- expect_within: {lose: {2: deleted_by_other}, create: [3]}
