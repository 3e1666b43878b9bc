scenario: a listing that lacks exactly half of ten counting executors is set aside, and a second listing is requested at once and applied
about: SHRINK-5; nothing of the first is applied, not even what it shows
config: {relist_every: 1h, watch_silence: 2h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 10}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- advance: 1m
- expect: {}
- list: {1: {failed: {exit_code: 1}}, 2: running, 3: running, 4: running, 5: running}
- expect: {finding: [suspicious_loss], list: 1}
- state: {default: {counting: 10, running: 10}}
- list: {1: running, 2: running, 3: running, 4: running, 5: running}
- expect: {lose: {6: deleted_by_other, 7: deleted_by_other, 8: deleted_by_other, 9: deleted_by_other, 10: deleted_by_other}, create: [11, 12, 13, 14, 15]}
- state: {default: {counting: 10, running: 5}}
