scenario: a pod of a later incarnation in a listing supersedes the controller too, and the listing is still applied
about: SEE-3, SEE-2. What it shows is told, and nothing is done about it.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- list: {1: running, 2: {failed: {exit_code: 1}}, "2-1": running}
- expect: {lose: {2: {app_failed: {exit_code: 1}}}, finding: [superseded]}
- target: {default: 5}
- advance: 5m
- expect: {}
