scenario: rejected creates put their group in backoff, and never halt a fleet in which another group is working
about: FAIL-1, FAIL-2; once the other backs off too, they spend the budget
config: {rejection_retries: 0, max_failures: 2, backoff_after: 1, backoff_first: 30s, backoff_max: 30s}
groups: {good: {target: 1}, refused: {target: 0}}
steps:
- expect: {create: {good: [1]}}
- pods: {1: running}
- engine: {registered: [1]}
- replies: {create: invalid}
- target: {refused: 1}
- expect: {create: {refused: [2]}, lose: {2: create_rejected}}
- advance: 5m
- expect_within: {create: {refused: [3, 4, 5, 6, 7, 8, 9, 10, 11, 12]}}
- state: {good: {counting: 1, unmet: []}, refused: {counting: 0, unmet: [backing_off]}}
- target: {good: 2}
- expect: {create: {good: [13]}, lose: {13: create_rejected}}
- advance: 30s
- expect: {create: {good: [14], refused: [15]}, lose: {14: create_rejected, 15: create_rejected}, halt: failure_budget}
