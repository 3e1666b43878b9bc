scenario: a listing shows an outdated state of one pod and the current state of another, and each is judged by its revision
about: SEE-2. A listing that is older than what an event showed leaves that pod as the event showed it.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: pending, 2: pending}
- pods: {1: running}
- list: {revision: before 3, pods: {1: pending, 2: pending}}
- expect: {}
- state: {default: {counting: 2, running: 1, pending: 1}}
- list: {1: running, 2: {failed: {exit_code: 1}}}
- expect: {lose: {2: {app_failed: {exit_code: 1}}}, delete: [2], create: [3]}
- state: {default: {counting: 2, running: 1, pending: 0}}
