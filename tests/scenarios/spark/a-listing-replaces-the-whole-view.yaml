scenario: a listing replaces the known state, adding pods that no event reported and ending those that it lacks
about: SEE-2, GROW-5, END-1; store suite (replacing the snapshot)
config: {max_failures: 100, backoff_after: 100, start_timeout: never}
groups: {default: {target: 4}}
steps:
- expect: {create: [1, 2, 3, 4]}
- pods: {1: running, 2: pending}
- engine: {registered: [1]}
- list: {2: running, 3: {failed: {exit_code: 4}}}
- expect: {lose: {1: deleted_by_other, 3: {app_failed: {exit_code: 4}}, 4: vanished}, delete: [3], create: [5, 6, 7]}
- state: {default: {target: 4, counting: 4, running: 1, pending: 0}}
