scenario: rejected creates are failures, so they halt the fleet instead of repeating forever
about: FAIL-1, FAIL-3, GROW-3; SPARK-55075, each try has the next id; fault 17
config: {rejection_retries: 0, max_failures: 2, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: invalid}
- target: {default: 1}
- advance: 2s
- expect: {create: [1, 2, 3], lose: {1: {create_rejected: {reason: invalid}}, 2: create_rejected, 3: create_rejected}, halt: failure_budget}
- advance: 1h
- expect: {}
