scenario: the five possibly transient waiting reasons time out after exactly image_pull_patience, and other reasons do not
about: GROW-6, FAIL-2; two minutes are the default
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 7}}
steps:
- pods: {1: {pending: {waiting: ErrImagePull}}, 2: {pending: {waiting: ImagePullBackOff}}, 3: {pending: {waiting: CreateContainerConfigError}}, 4: {pending: {waiting: CreateContainerError}}, 5: {pending: {waiting: RunContainerError}}, 6: {pending: {waiting: ContainerCreating}}, 7: {pending: {waiting: PodInitializing}}}
- expect: {create: [1, 2, 3, 4, 5, 6, 7]}
- wake: 2m
- advance: 119999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1, 2, 3, 4, 5], create: [8, 9, 10, 11, 12]}
- pods: {1: gone, 2: gone, 3: gone, 4: gone, 5: gone}
- expect: {lose: {1: {start_failed: {reason: ErrImagePull}}, 2: start_failed, 3: start_failed, 4: start_failed, 5: {start_failed: {reason: RunContainerError}}}}
