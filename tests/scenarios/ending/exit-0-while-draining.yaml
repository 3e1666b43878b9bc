scenario: exit code 0 during a drain gets the drain's cause, and any other exit code is a failure
about: END-1, SHRINK-2. Also where the engine has said drained and the delete is still under way.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- expect: {create: [1, 2, 3]}
- target: {default: 0}
- engine: {release: [1, 2, 3]}
- expect: {drain: [1, 2, 3]}
- pods: {1: succeeded}
- expect: {lose: {1: released}, delete: [1]}
- pods: {2: {failed: {exit_code: 9}}}
- expect: {lose: {2: {app_failed: {exit_code: 9}}}, delete: [2]}
- replies: {delete: silence}
- engine: {drained: [3]}
- expect: {delete: [3]}
- pods: {3: {running: {main: {exit_code: 0}}}}
- expect: {lose: {3: released}}
