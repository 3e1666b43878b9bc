scenario: a controller that sees an executor of a later incarnation stops at once and deletes none of the other controller's executors
about: SEE-3 (superseded), LIVE-1; fault 59 (duckgres#407, duckgres#415)
config: {pending_protection: 0s, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {"2-1": running}
- expect: {finding: [superseded]}
- target: {default: 4}
- pods: {1: {failed: {exit_code: 1}}}
- engine: {kill: [2]}
- advance: 10m
- expect: {lose: {1: app_failed}}
