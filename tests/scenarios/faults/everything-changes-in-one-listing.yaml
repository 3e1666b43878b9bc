scenario: a listing in which everything has changed is applied as a whole
about: SEE-2, END-1, END-2, GROW-5, SEE-3; faults 44, 66, 78 and 85
config: {max_failures: 100, backoff_after: 100, start_timeout: never}
groups: {default: {target: 6}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6]}
- pods: {1: running, 2: running, 3: running, 4: pending}
- engine: {registered: [1, 2, 3]}
- list: {1: {running: {uid: second}}, 2: {failed: {exit_code: 2}}, 3: {terminating: {grace: 60s}}, 4: running, 5: succeeded, 90: pending}
- expect: {lose: {1: deleted_by_other, 2: app_failed, 5: start_failed, 6: vanished}, delete: [1, 2, 5], drain: [3], create: [7, 8, 9, 10, 11], finding: [ghost_pod, unknown_executor]}
- state: {default: {target: 6, counting: 6, running: 1}}
