scenario: an unreachable webhook holds the affected group, and is not a failure
about: FAIL-3; ids are kept, and no finding says that rights are missing
config: {quota_retry: 10s, backoff_after: 1, max_failures: 0}
groups: {gpu: {target: 0}, plain: {target: 1}}
steps:
- expect: {create: {plain: [1]}}
- pods: {1: running}
- engine: {registered: [1]}
- replies: {create: {times: 2, with: webhook}}
- target: {gpu: 2}
- expect: {create: {gpu: [2, 3]}}
- state: {gpu: {target: 2, counting: 2, unmet: [not_permitted]}}
- target: {plain: 3}
- expect: {create: {plain: [4, 5]}}
- engine: {kill: [1]}
- expect: {delete: [1], create: {plain: [6]}}
- replies: {create: silence}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {create: {gpu: [2]}}
- answer: {create: {2: ok}}
- expect: {create: {gpu: [3]}}
