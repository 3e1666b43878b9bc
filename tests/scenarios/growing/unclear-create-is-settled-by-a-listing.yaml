scenario: a listing resolves an unclear create only if it contains the pod
about: GROW-3, GROW-5; a pod that nobody has answered for is not vanished
config: {max_failures: 100}
groups: {default: {target: 0}}
steps:
- replies: {create: lost}
- target: {default: 2}
- expect: {create: [1, 2]}
- list: {1: pending}
- expect: {}
- state: {default: {counting: 2, pending: 1, unmet: [starting, waiting_for_answer]}}
- replies: {create: ok}
- advance: 999ms
- expect: {}
- advance: 1ms
- expect: {create: [2]}
