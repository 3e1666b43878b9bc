scenario: a queued pod is removed first regardless of its age, and its slot is free even while the queue still holds the pod
about: SHRINK-1, END-1, GROW-1
config: {engine: none}
groups: {default: {target: 3, replace: after_termination}}
steps:
- pods: {1: running, 2: running, 3: {pending: {on_node: false, waiting: Queued}}}
- expect: {create: [1, 2, 3]}
- target: {default: 2}
- expect: {delete: [3]}
- pods: {3: {terminating: {on_node: false, waiting: Queued, grace: 0s}}}
- expect: {lose: {3: shrunk}}
- target: {default: 3}
- expect: {create: [4]}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {finding: [stuck]}
- pods: {3: gone}
- expect: {}
