scenario: a failed create in the first group delays no other group, in the same plan or later
about: GROW-2, FAIL-3 (quota), FAIL-2; allocator suite, W-12 (an error ends the round for all profiles behind)
config: {quota_retry: 10s, max_failures: 100, backoff_after: 2}
groups: {a: {target: 0}, b: {target: 0}, c: {target: 0}}
steps:
- replies: {create: {times: 1, with: quota}}
- target: {a: 2, b: 1, c: 1}
- expect: {create: {a: [1], b: [3], c: [4]}}
- state: {a: {target: 2, unmet: [quota]}}
- target: {b: 2}
- expect: {create: {b: [5]}}
- advance: 10s
- expect: {create: {a: [1, 2]}}
- state: {a: {target: 2, counting: 2}, b: {target: 2, counting: 2}, c: {target: 1, counting: 1}}
