scenario: with suspicious_loss 0.3, a listing that lacks three of ten executors is set aside, and a listing that lacks two is not
about: SHRINK-5; with suspicious_loss at its limit and one less
config: {suspicious_loss: 0.3, max_failures: 100, backoff_after: 100}
groups: {default: {target: 10}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- list: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running}
- expect: {finding: [suspicious_loss]}
- list: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running}
- expect: {lose: {9: deleted_by_other, 10: deleted_by_other}, create: [11, 12]}
- pods: {11: running, 12: running}
- engine: {registered: [11, 12]}
- list: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 11: running, 12: running}
- expect: {lose: {7: deleted_by_other, 8: deleted_by_other}, create: [13, 14]}
