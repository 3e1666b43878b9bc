scenario: image_pull_patience counts from the first container error, whichever errors follow
about: GROW-6; a look at ErrImagePull half way does not begin it anew, and running ends it
config: {image_pull_patience: 2m, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: {pending: {waiting: ErrImagePull}}, 2: {pending: {waiting: ErrImagePull}}}
- advance: 1m
- pods: {1: {pending: {waiting: ImagePullBackOff}}, 2: {pending: {waiting: ContainerCreating}}}
- advance: 59s
- pods: {1: {pending: {waiting: ErrImagePull}}, 2: running}
- advance: 999ms
- expect: {create: [1, 2]}
- advance: 1ms
- expect: {delete: [1], create: [3]}
- engine: {registered: [2]}
- advance: 2m
- expect: {}
