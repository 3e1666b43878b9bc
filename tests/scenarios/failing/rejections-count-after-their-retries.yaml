scenario: rejections are failures once the retries are used up, and a successful create restores the retries
about: FAIL-3, FAIL-1. Creates that are rejected together are one attempt.
config: {rejection_retries: 2, max_failures: 0}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 4, with: invalid}}
- target: {default: 3}
- advance: 2s
- expect: {create: [1, 2, 3, 4, 5, 6, 7], lose: {1: create_rejected, 2: create_rejected, 3: create_rejected, 4: create_rejected}}
- replies: {create: invalid}
- target: {default: 4}
- advance: 1s
- expect: {create: [8, 9], lose: {8: create_rejected, 9: create_rejected}}
- advance: 1s
- expect: {create: [10], lose: {10: create_rejected}, halt: failure_budget}
