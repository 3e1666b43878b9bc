scenario: a second pod with the name of an executor that ended long ago is a ghost, and causes no second loss
about: SEE-3, END-1. Law 7, at most one lost for each executor. A listing shows it.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: gone}
- expect: {lose: {1: deleted_by_other}, create: [2]}
- pods: {2: running}
- engine: {registered: [2]}
- list: {2: running}
- expect: {}
- list: {1: {running: {uid: other}}, 2: running}
- expect: {delete: [1], finding: [ghost_pod]}
- state: {default: {target: 1, counting: 1, running: 1}}
