scenario: an executor of an earlier incarnation is observed, drained, killed and reported like any other
about: LIVE-1, SHRINK-2, END-1; fault 64 (duckgres#682)
config: {drain_timeout: 5m, max_failures: 100, backoff_after: 1}
adopt: {"1-1": running, "1-2": running, "1-3": running, "1-4": running}
groups: {default: {target: 4}}
steps:
- expect: {}
- engine: {registered: ["1-2", "1-3"]}
- pods: {"1-1": {failed: {exit_code: 8}}}
- expect: {lose: {"1-1": {app_failed: {exit_code: 8}}}, delete: ["1-1"], create: [1]}
- engine: {release: ["1-2"]}
- expect: {drain: ["1-2"], create: [2]}
- engine: {kill: ["1-3"]}
- expect: {delete: ["1-3"], create: [3]}
- pods: {"1-3": gone, "1-4": {running: {deleting: true}}}
- expect: {lose: {"1-3": killed}, create: [4]}
- pods: {"1-4": gone}
- expect: {lose: {"1-4": deleted_by_other}}
- state: {default: {target: 4, counting: 4}}
