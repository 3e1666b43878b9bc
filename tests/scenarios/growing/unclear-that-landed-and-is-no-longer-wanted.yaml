scenario: if the delete by name of an unclear create finds a pod, the executor ends as shrunk
about: GROW-3, SHRINK-1, END-1; the create had taken effect, the delete did too
config: {max_failures: 1, backoff_after: 1}
groups: {default: {target: 0}}
steps:
- replies: {create: {times: 1, with: lost}}
- target: {default: 1}
- target: {default: 0}
- expect: {create: [1], delete: [1]}
- advance: 1m
- expect: {}
- pods: {1: terminating}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- pods: {1: gone}
- expect: {lose: {1: shrunk}}
