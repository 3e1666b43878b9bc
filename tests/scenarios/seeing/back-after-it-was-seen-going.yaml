scenario: a pod that was seen deleted and reappears at a newer revision is a ghost
about: SEE-2, SEE-3, SHRINK-3. Its executor has ended; it is told lost no second time.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [2]}
- pods: {1: running}
- expect: {delete: [1], finding: [ghost_pod]}
- state: {default: {target: 1, counting: 1, running: 0}}
- engine: {registered: [1]}
- expect: {refuse: [1]}
