scenario: an image pull is recognized even if only the cluster's Events report it
about: GROW-6; the runtime reports the pull in the metric `pulling`
config: {start_timeout: 10m, image_pull_timeout: 1h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: {pending: {waiting: ContainerCreating}}}
- advance: 1m
- engine: {metrics: {1: {cluster/pulling: 1}}}
- advance: 59m
- engine: {metrics: {1: {cluster/pulling: 0}}}
- advance: 599999ms
- expect: {create: [1]}
- advance: 1ms
- expect: {delete: [1], create: [2]}
