scenario: a pod that was seen and then is missing from a later listing, or leaves the watch, was deleted by another client
about: GROW-5, END-1, END-4; no failures, so a budget of none is not spent
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 3}}
steps:
- pods: {1: pending, 2: running, 3: running}
- engine: {registered: [2, 3]}
- expect: {create: [1, 2, 3]}
- list: {3: running}
- expect: {lose: {1: deleted_by_other, 2: deleted_by_other}, create: [4, 5]}
- pods: {4: gone}
- pods: {3: {running: {deleting: true}}}
- pods: {3: gone}
- expect: {lose: {3: deleted_by_other, 4: deleted_by_other}, drain: [3], create: [6, 7]}
