scenario: an image pull may fail for two minutes from its first error, whatever reasons follow, but an invalid image name fails at once
about: GROW-6 (image_pull_patience), FAIL-2; ask 8, faults 16 and 88 (airflow#37670)
config: {image_pull_patience: 2m, start_timeout: 10m, max_failures: 100, backoff_after: 2, backoff_first: 30s}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {pending: {waiting: ContainerCreating}}, 2: pending}
- advance: 30s
- pods: {1: {pending: {waiting: ErrImagePull}}}
- advance: 1m
- pods: {1: {pending: {waiting: ImagePullBackOff}}}
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {delete: [1], create: [3]}
- pods: {1: gone}
- expect: {lose: {1: {start_failed: {reason: ImagePullBackOff}}}}
- pods: {2: {pending: {waiting: ErrImageNeverPull}}}
- expect: {delete: [2], create: [4]}
- pods: {2: gone, 3: {failed: {exit_code: 1}}}
- expect: {lose: {2: {start_failed: {reason: ErrImageNeverPull}}, 3: app_failed}, delete: [3]}
