scenario: names that another application holds are skipped immediately, and are not failures
about: GROW-3, FAIL-1, FAIL-2
config: {max_failures: 0, backoff_after: 1, rejection_retries: 0}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 6, with: exists_other}}
- target: {default: 2}
- expect_within: {create: [1, 2, 3, 4, 5, 6, 7, 8]}
- state: {default: {counting: 2, unmet: [waiting_for_schedule]}}
