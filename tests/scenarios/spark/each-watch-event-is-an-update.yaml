scenario: ADDED, MODIFIED and DELETED events each change only their own pod
about: SEE-2, END-1, GROW-1; watch suite, where the kind of an event is ignored
config: {max_failures: 100, backoff_after: 100, start_timeout: never}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: pending}
- pods: {1: running}
- pods: {2: running}
- engine: {registered: [1, 2]}
- expect: {}
- pods: {2: gone}
- expect: {lose: {2: deleted_by_other}, create: [4]}
- state: {default: {counting: 3, running: 1, pending: 0}}
- pods: {3: gone}
- expect: {lose: {3: deleted_by_other}, create: [5]}
