scenario: with suspicious_loss never, a listing that lacks all executors is applied at once
about: SHRINK-5
config: {suspicious_loss: never, max_failures: 100, backoff_after: 100}
groups: {default: {target: 10}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- list: {}
- expect_within: {finding: [], create: [11, 12, 13, 14, 15, 16, 17, 18, 19, 20]}
