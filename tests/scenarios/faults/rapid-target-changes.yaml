scenario: rapid target changes converge on the last target, with no duplicate create and no reused id
about: GROW-1, GROW-3, SHRINK-2 (engine none); fault 50 (dask-kubernetes#123)
config: {engine: none, pending_protection: 0s, start_timeout: never, max_failures: 100}
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: running, 3: pending, 4: pending}
- target: {default: 1}
- expect: {delete: [2, 3, 4]}
- target: {default: 3}
- expect: {create: [5, 6]}
- target: {default: 0}
- expect: {delete: [1, 5, 6]}
- pods: {2: gone, 3: gone, 5: gone}
- target: {default: 2}
- expect: {lose: {2: shrunk, 3: shrunk, 5: shrunk}, create: [7, 8]}
- pods: {1: gone, 4: gone, 6: gone, 7: running, 8: running}
- expect: {lose: {1: shrunk, 4: shrunk, 6: shrunk}}
- state: {default: {target: 2, counting: 2, running: 2}}
