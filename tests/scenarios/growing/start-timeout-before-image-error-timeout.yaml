scenario: a pod whose image pull fails late in its startup ends with start_timeout if that expires first
about: GROW-6, END-1
config: {start_timeout: 5m, image_pull_patience: 2m, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: pending, 2: pending}
- advance: 2m
- pods: {1: {pending: {waiting: ErrImagePull}}}
- advance: 2m
- expect: {create: [1, 2, 3], delete: [1]}
- pods: {1: gone, 3: running}
- engine: {registered: [3]}
- expect: {lose: {1: {start_failed: {reason: ErrImagePull}}}}
- pods: {2: {pending: {waiting: ImagePullBackOff}}}
- wake: 1m
- advance: 1m
- expect: {delete: [2], create: [4]}
- pods: {2: gone}
- expect: {lose: {2: start_timeout}}
