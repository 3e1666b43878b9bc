scenario: a retry refused by the quota does not resolve the earlier unclear attempt, so the pod is deleted by name when no longer needed
about: GROW-3, FAIL-3, END-4; only a request that was refused without effect may be withdrawn
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: lost}}
- target: {default: 1}
- expect: {create: [1]}
- replies: {create: {times: 1, with: quota}}
- advance: 1s
- expect: {create: [1]}
- state: {default: {counting: 1, unmet: [quota]}}
- target: {default: 0}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
