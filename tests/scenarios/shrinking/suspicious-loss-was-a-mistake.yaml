scenario: if the second listing shows all executors again, none is lost
about: SHRINK-5
config: {relist_every: 1h, watch_silence: 2h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 10}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- list: {}
- expect: {finding: [suspicious_loss], list: 1}
- list: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running}
- advance: 10m
- expect: {}
- state: {default: {counting: 10, running: 10, unmet: []}}
- list: {}
- expect: {finding: [suspicious_loss], list: 1}
