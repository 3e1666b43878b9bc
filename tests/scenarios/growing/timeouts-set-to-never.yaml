scenario: with start_timeout, register_timeout and image_pull_patience set to never, only a permanent image error fails a start
about: GROW-6
config: {start_timeout: never, register_timeout: never, image_pull_patience: never, max_failures: 100, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- pods: {1: {pending: {waiting: ErrImagePull}}, 2: running, 3: {pending: {on_node: false}}}
- wake: never
- advance: 100h
- expect: {create: [1, 2, 3]}
- state: {default: {counting: 3, unmet: [starting, waiting_for_schedule, waiting_for_registration]}}
- pods: {1: {pending: {waiting: InvalidImageName}}}
- expect: {delete: [1], create: [4]}
