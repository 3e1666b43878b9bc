scenario: without an engine, a target that drops to zero by mistake deletes at most max_deletes executors per interval
about: SHRINK-5 (max_deletes), SHRINK-2 (engine none); fault 39 (kuberay#2084)
config: {engine: none, max_deletes: {size: 2, every: 1m}, pending_protection: 0s, max_failures: 100}
groups: {default: {target: 6}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running}
- advance: 1m
- target: {default: 0}
- expect: {delete: [5, 6]}
- wake: 1m
- advance: 59999ms
- expect: {}
- advance: 1ms
- expect: {delete: [3, 4]}
- target: {default: 2}
- pods: {3: gone, 4: gone, 5: gone, 6: gone}
- expect: {lose: {3: shrunk, 4: shrunk, 5: shrunk, 6: shrunk}}
- advance: 1h
- expect: {}
- state: {default: {target: 2, counting: 2, running: 2}}
