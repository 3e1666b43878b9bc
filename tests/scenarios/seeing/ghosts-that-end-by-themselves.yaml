scenario: a ghost that is already terminating is not deleted, and a finished ghost is deleted even with keep_finished
about: SEE-3, END-2. Ghosts are no executors; keep_finished is not for them.
config: {keep_finished: true, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- pods: {1: {terminating: {uid: other}}, 2: {failed: {uid: other}}}
- expect: {lose: {1: deleted_by_other, 2: deleted_by_other}, delete: [2], create: [3, 4], finding: [ghost_pod]}
