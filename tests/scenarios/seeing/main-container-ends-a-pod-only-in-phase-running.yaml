scenario: an exited main container makes a pod finished in phase Running, but in no other non-final phase
about: SEE-1, GROW-1. A pod in phase Pending or Unknown is pending or unknown, whatever its containers say.
config: {max_failures: 100, backoff_after: 100, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {pending: {main: {exit_code: 1}}}, 2: running}
- engine: {registered: [2]}
- pods: {2: {unknown: {main: {exit_code: 1}}}}
- expect: {}
- state: {default: {target: 2, counting: 2, running: 0, pending: 1}}
- pods: {2: {running: {main: {exit_code: 1}}}}
- expect: {lose: {2: {app_failed: {exit_code: 1}}}, delete: [2], create: [3]}
