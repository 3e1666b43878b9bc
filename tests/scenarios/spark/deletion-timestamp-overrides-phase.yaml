scenario: a deletion timestamp makes a pod terminating in any phase, unless its containers have finished
about: SEE-1, GROW-1, END-1, END-2; snapshot suite, where a pending or failed pod with that timestamp is deleted already
config: {max_failures: 0, backoff_after: 1, start_timeout: never}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: pending, 2: running, 3: running}
- engine: {registered: [2, 3]}
- pods: {1: {pending: {deleting: true}}}
- expect: {create: [4]}
- pods: {2: {running: {deleting: true}}}
- expect: {drain: [2], create: [5]}
- pods: {3: {failed: {exit_code: 137, deleting: true}}}
- expect: {lose: {3: deleted_by_other}, create: [6]}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {lose: {1: deleted_by_other, 2: deleted_by_other}}
