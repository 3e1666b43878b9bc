scenario: a listing that lacks half or more of ten executors is set aside entirely and requested again
about: SHRINK-5 (suspicious_loss); fault 78 (kube-rs#1524)
config: {watch_silence: 24h, max_failures: 100, backoff_after: 100, start_timeout: never}
groups: {default: {target: 10}}
steps:
- expect_within: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- expect: {}
- list: {1: running, 2: running, 3: running, 4: running, 5: {failed: {exit_code: 1}}}
- expect: {list: 1, finding: [suspicious_loss]}
- state: {default: {counting: 10, running: 10}}
- list: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running}
- expect_within: {lose: {10: deleted_by_other}, create: [11], delete: [], finding: []}
