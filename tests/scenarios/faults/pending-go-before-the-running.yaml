scenario: without an engine, a lower target removes unscheduled pods first, then pending pods, then the youngest running pods
about: SHRINK-2 (engine none), SHRINK-1; faults 49 and 50 (dask-kubernetes#659)
config: {engine: none, pending_protection: 0s, start_timeout: never, max_failures: 100}
groups: {default: {target: 5}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: pending, 2: running, 3: {pending: {on_node: false}}, 4: running, 5: running}
- advance: 10s
- target: {default: 4}
- expect: {delete: [3]}
- target: {default: 3}
- expect: {delete: [1]}
- target: {default: 1}
- expect: {delete: [4, 5]}
- pods: {1: gone, 3: gone, 4: gone, 5: gone}
- expect: {lose: {1: shrunk, 3: shrunk, 4: shrunk, 5: shrunk}}
