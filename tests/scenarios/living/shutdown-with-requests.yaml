scenario: at shutdown, a refused create is withdrawn, an unclear create is deleted by name, and a create in flight is deleted when it returns
about: LIVE-4, GROW-3, END-4; the same for delete and drain
config: {start_timeout: never, quota_retry: 10s}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 4}
- expect: {create: [1, 2, 3, 4]}
- answer: {create: {1: quota, 2: timeout}}
- shutdown: drain
- expect: {delete: [2]}
- answer: {create: {3: ok}}
- expect: {delete: [3]}
- answer: {create: {4: quota}}
- expect: {}
- pods: {3: gone}
- expect: {lose: {3: released}}
- advance: 1h
- expect: {}
