scenario: a first listing after a lost lease that lacks half of the executors is set aside, and no decision is based on it
about: LIVE-1, SHRINK-5; the second one is the first that counts; fault 78
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 10}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- lease: lost
- target: {default: 11}
- lease: won
- list: {"1-1": running}
- expect: {finding: [suspicious_loss]}
- state: {default: {counting: 10, unmet: [not_synced]}}
- list: {"1-1": running, "1-2": running, "1-3": running, "1-4": running, "1-5": running, "1-6": running, "1-7": running, "1-8": running, "1-9": running, "1-10": running}
- expect: {create: ["2-1"]}
