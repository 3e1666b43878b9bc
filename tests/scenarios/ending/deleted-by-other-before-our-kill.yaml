scenario: a pod that another client deletes is deleted_by_other, even if the engine kills it a moment later
about: END-1, SHRINK-2, END-4. The cause is settled by the first view that shows it terminating; no second delete is sent.
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- pods: {1: terminating, 2: terminating}
- expect: {drain: [1, 2], create: [3, 4]}
- engine: {kill: [1], failed: {2: heartbeat}}
- expect: {}
- pods: {1: gone, 2: {failed: {exit_code: 137, deleting: true}}}
- expect: {lose: {1: deleted_by_other, 2: deleted_by_other}}
