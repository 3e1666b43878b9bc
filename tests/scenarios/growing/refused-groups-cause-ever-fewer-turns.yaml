scenario: groups that the quota keeps refusing do not make a starved group retry before each of their own retries
about: GROW-2, FAIL-3
config: {quota_retry: 1m, quota_retry_max: 1m}
groups: {a: {target: 1}, b: {target: 1}, c: {target: 0}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: {a: [1], b: [2]}}
- replies: {create: quota}
- target: {c: 1}
- target: {a: 2}
- expect: {create: {c: [3], a: [4]}}
- advance: 30s
- target: {b: 2}
- expect: {create: {c: [3], b: [5]}}
- advance: 30s
- expect: {create: {c: [3], a: [4]}}
- advance: 30s
- expect: {create: {c: [3], b: [5]}}
# Both groups have now been refused for longer than a hold, so `a` waits for the next retry of `c`.
- advance: 59s
- expect: {}
- state: {a: {unmet: [quota]}}
- advance: 1s
- expect: {create: {c: [3], a: [4], b: [5]}}
