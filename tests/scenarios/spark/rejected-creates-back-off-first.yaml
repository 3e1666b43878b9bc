scenario: two rejected creates put their group in backoff, and the other group reaches its target
about: FAIL-2, FAIL-3; allocator suite (SPARK-55075), W-12, where one bad profile starves those after it
config: {rejection_retries: 0, max_failures: 100, backoff_after: 2, backoff_first: 30s}
groups: {a: {target: 0}, b: {target: 0}}
steps:
- replies: {create: {times: 2, with: invalid}}
- target: {a: 1}
- advance: 1s
- expect: {create: {a: [1, 2]}, lose: {1: create_rejected, 2: create_rejected}}
- target: {a: 2, b: 3}
- expect: {create: {b: [3, 4, 5]}}
- state: {a: {target: 2, counting: 0, unmet: [backing_off]}}
- advance: 1s
- wake: 29s
- advance: 29s
- expect: {create: {a: [6]}}
- engine: {registered: [6]}
- expect: {create: {a: [7]}}
