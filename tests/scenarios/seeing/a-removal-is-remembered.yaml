scenario: an older event or listing does not bring back a pod that was seen deleted
about: SEE-2, END-1. A removal is remembered until a listing at least as new; after that the listing itself is the memory.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- list: {1: running, 2: running}
- pods: {2: running}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [3]}
- pods: {revision: before 6, pods: {1: running}}
- expect: {}
- pods: {3: running}
- list: {revision: before 6, pods: {1: running, 2: running}}
- expect: {}
- pods: {revision: before 6, pods: {1: running}}
- list: {2: running, 3: running}
- expect: {}
- pods: {revision: before 14, pods: {1: running}}
- expect: {}
- state: {default: {target: 2, counting: 2, running: 2}}
