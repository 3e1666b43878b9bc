scenario: two rejected attempts after the ten retries put their group in backoff
about: FAIL-3, FAIL-2, GROW-3; another group goes on
config: {max_failures: 100}
groups: {a: {target: 0}, b: {target: 0}}
steps:
- replies: {create: forbidden}
- target: {a: 5}
- advance: 11s
- expect_within: {create: {a: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16]}, finding: [refused]}
- replies: {create: ok}
- target: {b: 1}
- expect: {create: {b: [17]}}
- advance: 1s
- state: {a: {target: 5, counting: 0, reasons: [backing_off]}}
- wake: 29s
