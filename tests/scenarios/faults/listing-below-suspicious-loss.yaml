scenario: a listing that lacks four of ten executors is applied at once, and so is a listing that lacks all of nine
about: SHRINK-5 (suspicious_loss); fault 78 (kube-rs#1524)
config: {watch_silence: 24h, max_failures: 100, backoff_after: 100, start_timeout: never}
groups: {default: {target: 10}}
steps:
- expect_within: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- target: {default: 0}
- list: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running}
- expect_within: {lose: {7: deleted_by_other, 8: deleted_by_other, 9: deleted_by_other, 10: deleted_by_other}, finding: []}
- list: {}
- expect_within: {lose: {1: deleted_by_other, 2: deleted_by_other, 3: deleted_by_other, 4: deleted_by_other, 5: deleted_by_other, 6: deleted_by_other}, finding: []}
