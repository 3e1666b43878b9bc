scenario: a group without a pod retries early when another group wants to grow, and its refusal lets that group go ahead
about: GROW-2, FAIL-3
config: {quota_retry: 2m, quota_retry_max: 2m}
groups: {a: {target: 1}, b: {target: 0}}
steps:
- expect: {create: {a: [1]}}
- pods: {1: running}
- engine: {registered: [1]}
- replies: {create: quota}
- target: {b: 1}
- advance: 30s
- expect: {create: {b: [2]}}
- replies: {create: silence}
- target: {a: 2}
- expect: {create: {b: [2]}}
- answer: {create: {2: quota}}
- expect: {create: {a: [3]}}
