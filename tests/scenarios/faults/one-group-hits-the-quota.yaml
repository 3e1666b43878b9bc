scenario: a group whose creates hit the quota blocks no other group, and retries on its own schedule
about: FAIL-3 (group held), GROW-2; fault 94 (karpenter#3198)
config: {quota_retry: 10s, max_pending: 4, max_failures: 0, backoff_after: 1}
groups: {a: {target: 0}, b: {target: 0}}
steps:
- replies: {create: {times: 1, with: quota}}
- target: {a: 1}
- expect: {create: {a: [1]}}
- target: {b: 3}
- expect: {create: {b: [2, 3, 4]}}
- pods: {2: running, 3: running, 4: running}
- engine: {registered: [2, 3, 4]}
- state: {a: {target: 1, unmet: [quota]}, b: {target: 3, counting: 3, running: 3, unmet: []}}
- advance: 10s
- expect: {create: {a: [1]}}
