scenario: InvalidImageName and ErrImageNeverPull fail at once, even after minutes of waiting for other reasons
about: GROW-6, END-1, FAIL-1; the reason is told
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: {pending: {waiting: ErrImageNeverPull}}, 2: {pending: {waiting: ContainerCreating}}}
- expect: {create: [1, 2, 3], delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: {start_failed: {reason: ErrImageNeverPull}}}}
- advance: 5m
- expect: {}
- pods: {2: {pending: {waiting: InvalidImageName}}}
- expect: {delete: [2], create: [4]}
- pods: {2: gone}
- expect: {lose: {2: {start_failed: {reason: InvalidImageName}}}}
