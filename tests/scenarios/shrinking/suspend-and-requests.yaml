scenario: a suspension withdraws refused creates, deletes creates in flight when they return, and retries nothing
about: SHRINK-4, GROW-3, END-4; undone, the next ids are taken
config: {start_timeout: never, quota_retry: 10s}
groups: {default: {target: 0}}
steps:
- replies: {create: silence}
- target: {default: 3}
- expect: {create: [1, 2, 3]}
- answer: {create: {1: quota, 2: lost}}
- suspend: true
- expect: {delete: [2]}
- answer: {create: {3: ok}}
- expect: {delete: [3]}
- pods: {2: gone, 3: gone}
- expect: {lose: {2: released, 3: released}}
- advance: 10m
- expect: {}
- replies: {create: ok}
- suspend: false
- expect: {create: [4, 5, 6]}
