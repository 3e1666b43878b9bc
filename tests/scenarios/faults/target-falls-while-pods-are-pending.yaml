scenario: a target that falls while pods are pending deletes them once they are old enough, and none of them blocks the rest
about: SHRINK-1, GROW-2; faults 34 and 49 (ray#50868, dask-kubernetes#817)
config: {max_pending: 4, pending_protection: 60s, start_timeout: never, max_failures: 100}
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: {pending: {on_node: false}}, 2: pending, 3: {pending: {on_node: false}}, 4: pending}
- advance: 60s
- target: {default: 3}
- expect: {delete: [3]}
- target: {default: 2}
- expect: {delete: [1]}
- target: {default: 1}
- expect: {delete: [4]}
- pods: {2: running}
- engine: {registered: [2]}
- target: {default: 0}
- pods: {1: gone, 3: gone, 4: gone}
- expect: {lose: {1: shrunk, 3: shrunk, 4: shrunk}}
- state: {default: {target: 0, counting: 1, running: 1}}
