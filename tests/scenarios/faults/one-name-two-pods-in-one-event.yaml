scenario: a pod that another client deletes and recreates between two events ends the executor, and the new pod is a ghost
about: SEE-3, END-1; fault 85 (kubernetes ReplicaSet, an update with another UID)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {running: {uid: second}}}
- expect: {lose: {1: deleted_by_other}, delete: [1], create: [2], finding: [ghost_pod]}
- engine: {registered: [1]}
- expect: {refuse: [1]}
- pods: {1: {running: {uid: second, deleting: true}}}
- pods: {1: {gone: {uid: second}}}
- expect: {}
