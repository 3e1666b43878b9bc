scenario: start_timeout applies neither to a pending pod that has registered nor to a pod in phase Unknown
about: GROW-6, GROW-1
config: {start_timeout: 1m, register_timeout: 1m, image_pull_patience: 1m, max_failures: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: pending, 2: pending}
- engine: {registered: [1]}
- advance: 59999ms
- pods: {2: unknown}
- advance: 10m
- expect: {create: [1, 2]}
- state: {default: {counting: 2, pending: 1}}
