scenario: image_pull_timeout applies while a pod's image is pulled, and start_timeout restarts afterwards
about: >
  GROW-6. The first pulls for 50 minutes and then runs, the second pulls for ever, the third has its image after 5 minutes and hangs.
config: {start_timeout: 10m, image_pull_timeout: 1h, max_failures: 100, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: {pending: {waiting: Pulling}}, 2: {pending: {waiting: Pulling}}, 3: {pending: {waiting: Pulling}}}
- advance: 5m
- pods: {3: {pending: {waiting: ContainerCreating}}}
- advance: 599999ms
- expect: {}
- advance: 1ms
- expect: {delete: [3], create: [4]}
- pods: {3: gone, 4: running}
- engine: {registered: [4]}
- advance: 35m
- pods: {1: running}
- engine: {registered: [1]}
- expect: {lose: {3: start_timeout}}
- advance: 599999ms
- expect: {}
- advance: 1ms
- expect: {delete: [2], create: [5]}
