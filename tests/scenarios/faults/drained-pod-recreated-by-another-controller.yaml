scenario: a pod that another controller recreates under a drained executor's name is a ghost, and is deleted and refused
about: SEE-3 (ghost), SHRINK-3; fault 48 (dask-kubernetes#855)
config: {drain_timeout: 5m, max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 1}
- engine: {release: [1]}
- engine: {drained: [1]}
- pods: {1: gone}
- expect: {drain: [1], delete: [1], lose: {1: released}}
- pods: {1: {running: {uid: second}}}
- expect: {delete: [1], finding: [ghost_pod]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- state: {default: {target: 1, counting: 1, running: 1}}
- pods: {1: {gone: {uid: second}}}
- expect: {}
