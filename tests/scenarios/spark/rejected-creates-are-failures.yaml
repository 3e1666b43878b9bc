scenario: rejected creates count as failures, and too many of them halt the fleet
about: FAIL-1, FAIL-3, GROW-3; allocator suite (SPARK-55075), where they were not counted for years
config: {rejection_retries: 0, max_failures: 3, backoff_after: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: invalid}
- target: {default: 1}
- advance: 3s
- expect: {create: [1, 2, 3, 4], lose: {1: {create_rejected: {reason: invalid}}, 2: create_rejected, 3: create_rejected, 4: create_rejected}, halt: failure_budget}
- state: {default: {target: 1, counting: 0, unmet: [halted]}}
- advance: 1s
- wake: never
- replies: {create: ok}
- advance: 2h
- expect: {}
- engine: {resume: true}
- expect: {create: [5]}
