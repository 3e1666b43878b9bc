scenario: a create waits for one turn of each starved group, even if the turns take longer than 2 s together
about: GROW-2, FAIL-3
config: {quota_retry: 2m, quota_retry_max: 2m, max_concurrent_creates: 1}
groups: {a: {target: 1}, b: {target: 0}, c: {target: 0}, d: {target: 0}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- replies: {create: quota}
- target: {b: 1, c: 1, d: 1}
- advance: 30s
- expect: {create: {a: [1], b: [2], c: [3], d: [4]}}
- replies: {create: silence}
- target: {a: 2}
- expect: {create: {b: [2]}}
- advance: 1500ms
- answer: {create: {2: quota}}
- expect: {create: {c: [3]}}
- advance: 1500ms
- answer: {create: {3: quota}}
- expect: {create: {d: [4]}}
- advance: 1500ms
- answer: {create: {4: quota}}
- expect: {create: {a: [5]}}
