scenario: a group of twelve can lose all its unregistered executors at once and have them all replaced, but no more than that
about: FAIL-2; max(10, target), and per group
config: {max_failures: 0, backoff_after: 1, backoff_first: 30s, suspicious_loss: never}
groups: {default: {target: 12}, other: {target: 0}}
steps:
- pods: {1: pending, 2: pending, 3: pending, 4: pending, 5: pending, 6: pending, 7: pending, 8: pending, 9: pending, 10: pending, 11: pending, 12: pending}
- expect: {create: {default: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]}}
- target: {other: 1}
- pods: {13: running}
- list: {13: running}
- expect_within: {create: {other: [13], default: [14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25]}}
- pods: {14: pending}
- pods: {14: gone, 13: gone}
- expect: {lose: {13: deleted_by_other, 14: deleted_by_other}, create: {other: [26]}}
- state: {default: {counting: 11, unmet: [backing_off, waiting_for_schedule]}}
- wake: 30s
- advance: 30s
- expect: {create: {default: [27]}}
