scenario: the limit on early ends does not apply to executors that had registered or that the controller kills
about: FAIL-2, SHRINK-2
config: {max_failures: 0, backoff_after: 1, backoff_first: 30s, suspicious_loss: never}
groups: {default: {target: 11}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running, 11: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]}
- list: {}
- expect_within: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22]}
- engine: {kill: [12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22]}
- expect: {delete: [12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22], create: [23, 24, 25, 26, 27, 28, 29, 30, 31, 32, 33]}
- pods: {12: gone, 13: gone}
- expect: {lose: {12: killed, 13: killed}}
- state: {default: {counting: 11, unmet: [waiting_for_schedule]}}
