scenario: two rejected creates put their group in backoff, so a policy that forbids pods does not cause a tight retry loop
about: FAIL-3, FAIL-2, GROW-3; another group goes on
config: {max_failures: 100}
groups: {a: {target: 0}, b: {target: 0}}
steps:
- replies: {create: {times: 2, with: forbidden}}
- target: {a: 5}
- expect: {create: {a: [1, 2, 3, 4, 5, 6]}, lose: {1: create_rejected, 2: create_rejected}, finding: [refused]}
- target: {b: 1}
- expect: {create: {b: [7]}}
- state: {a: {target: 5, counting: 4, unmet: [backing_off, waiting_for_schedule]}}
- wake: 30s
