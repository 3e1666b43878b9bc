scenario: creates of a removed group are withdrawn if refused, deleted by name if unclear, and deleted on return if in flight
about: SHRINK-4, GROW-3, END-4; nothing is made of them any more
config: {start_timeout: never}
groups: {a: {target: 0}, b: {target: 0}}
steps:
- replies: {create: silence}
- target: {a: 3}
- expect: {create: {a: [1, 2, 3]}}
- answer: {create: {1: quota, 2: timeout}}
- expect: {}
- replies: {create: ok}
- remove_group: a
- expect: {delete: [2]}
- answer: {create: {3: ok}}
- expect: {delete: [3]}
- engine: {registered: [3]}
- expect: {refuse: [3]}
- pods: {3: gone}
- expect: {lose: {3: released}}
- advance: 10m
- expect: {}
