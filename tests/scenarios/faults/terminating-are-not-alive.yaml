scenario: terminating pods with a long grace period do not count, so a new target is reached at once and not exceeded when they are gone
about: GROW-1, SHRINK-1; fault 47 (dask-kubernetes#635)
config: {drain_timeout: 5m, start_timeout: never, max_failures: 100}
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: running, 4: running}
- engine: {registered: [1, 2, 3, 4]}
- target: {default: 2}
- engine: {release: [1, 2]}
- engine: {drained: [1, 2]}
- pods: {1: {terminating: {grace: 600s}}, 2: {terminating: {grace: 600s}}}
- expect: {drain: [1, 2], delete: [1, 2]}
- target: {default: 3}
- expect: {create: [5]}
- pods: {5: running}
- engine: {registered: [5]}
- advance: 9m
- expect: {}
- state: {default: {target: 3, counting: 3, running: 3}}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: released, 2: released}}
- state: {default: {target: 3, counting: 3, running: 3, unmet: []}}
