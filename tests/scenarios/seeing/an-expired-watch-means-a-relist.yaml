scenario: a watch that ends with 410 causes a relist, and watching continues from that listing
about: SEE-4. Faults 11, 45 and 67; what happened meanwhile is found by the listing.
config: {relist_every: 1h, watch_silence: 1h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect_within: {create: [1, 2]}
- watch: expired
- pods: {1: {failed: {exit_code: 1}}}
- advance: 1s
- expect_within: {list: 1, lose: {}, create: []}
- list: {1: {failed: {exit_code: 1}}}
- advance: 1s
- expect: {watch: 1, lose: {1: {app_failed: {exit_code: 1}}, 2: deleted_by_other}, delete: [1], create: [3, 4]}
- pods: {3: {failed: {exit_code: 2}}}
- expect: {lose: {3: {app_failed: {exit_code: 2}}}, delete: [3], create: [5]}
