scenario: with tolerate_invalid_images, a permanent image error fails the start only after container_error_timeout
about: GROW-6
config: {tolerate_invalid_images: true, max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: {pending: {waiting: InvalidImageName}}}
- advance: 119s
- expect: {create: [1]}
- advance: 1s
- expect: {delete: [1], create: [2]}
