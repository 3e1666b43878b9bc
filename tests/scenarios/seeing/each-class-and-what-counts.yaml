scenario: pending, running and unknown pods count toward the target, and terminating and finished pods do not
about: SEE-1, GROW-1. One pod of each class.
config: {max_failures: 100, backoff_after: 100, start_timeout: never, main_container: worker}
groups: {default: {target: 6}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6]}
- state: {default: {counting: 6, running: 0, pending: 0}}
- pods: {1: {pending: {waiting: ContainerCreating}}, 2: running, 3: {unknown: {ready: false}}}
- expect: {}
- state: {default: {counting: 6, running: 1, pending: 1}}
- pods: {4: terminating}
- expect: {create: [7]}
- pods: {5: {failed: {exit_code: 2}}}
- expect: {lose: {5: {app_failed: {exit_code: 2}}}, delete: [5], create: [8]}
- pods: {6: succeeded}
- expect: {lose: {6: {start_failed: {reason: exited}}}, delete: [6], create: [9]}
- state: {default: {target: 6, counting: 6, running: 1, pending: 1}}
