scenario: an unclear create is not retried if its pod appears before the retry is due
about: GROW-3, SEE-3; nothing is counted twice, and its UID is that of its first sight
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: lost}}
- target: {default: 1}
- expect: {create: [1]}
- advance: 999ms
- pods: {1: pending}
- state: {default: {counting: 1, pending: 1, unmet: [starting]}}
- advance: 1m
- expect: {}
- pods: {1: running}
- engine: {registered: [1]}
- expect: {}
- state: {default: {counting: 1, running: 1, unmet: []}}
