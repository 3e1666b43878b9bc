scenario: a listing that lacks all of nine executors is applied at once
about: SHRINK-5; of fewer than ten any may be gone
config: {relist_every: 1h, watch_silence: 2h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 9}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9]}
- list: {}
- expect_within: {finding: [], list: 0, create: [10, 11, 12, 13, 14, 15, 16, 17, 18]}
