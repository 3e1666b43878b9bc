scenario: at the very start of the scenario, a listing started before the suspicious listing does not count as its confirmation
about: SHRINK-5
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 10}}
steps:
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- expect_within: {finding: []}
- list: {}
- expect: {finding: [suspicious_loss]}
- list: {started: 10s ago, pods: {}}
- expect: {}
- state: {default: {counting: 10}}
