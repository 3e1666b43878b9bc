scenario: pending, running and unknown pods count, finished pods do not, and neither does a terminating pod in phase Running
about: SEE-1, GROW-1; snapshot suite, where Spark keeps a running pod in its grace period as running
config: {max_failures: 100, backoff_after: 100, start_timeout: never}
groups: {default: {target: 5}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: pending, 2: running, 3: unknown, 4: terminating, 5: succeeded}
- expect: {create: [6, 7], delete: [5], lose: {5: start_failed}}
- state: {default: {target: 5, counting: 5, running: 1, pending: 1}}
