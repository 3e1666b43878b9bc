scenario: a pod that reappears after it was missing from a listing is a ghost, because its executor has ended
about: SEE-2, SEE-3, SHRINK-3. Fault 78, a truncated listing; once by the watch, once by the next listing, and one that nobody had seen before.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2, 3]}
- list: {}
- expect: {lose: {1: deleted_by_other, 2: deleted_by_other, 3: vanished}, create: [4, 5, 6]}
- pods: {1: running, 3: pending}
- expect: {delete: [1, 3], finding: [ghost_pod]}
- engine: {registered: [2, 3]}
- expect: {refuse: [2, 3]}
- list: {1: terminating, 2: running, 3: terminating, 4: running, 5: running, 6: running}
- expect: {delete: [2], finding: [ghost_pod]}
- state: {default: {target: 3, counting: 3, running: 3}}
