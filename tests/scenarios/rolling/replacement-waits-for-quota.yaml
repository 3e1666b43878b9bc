scenario: a replacement that the quota refuses holds the group and keeps its id, and the old executor stays
about: ROLL, FAIL-3
config: {quota_retry: 10s, quota_retry_max: 2m}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- replies: {create: {times: 2, with: quota}}
- advance: 1h
- expect: {create: [3]}
- state: {default: {target: 2, counting: 3, unmet: [quota]}}
- advance: 9999ms
- expect: {}
- advance: 1ms
- expect: {create: [3]}
- advance: 19999ms
- expect: {}
- advance: 1ms
- expect: {create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- expect: {drain: [1]}
