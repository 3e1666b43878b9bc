scenario: a failure from before a crash expires when it is as old as the window
about: FAIL-1, LIVE-2
config: {max_failures: 1, failure_window: 10m, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {1: gone}
- expect: {create: [1, 2, 3], lose: {1: app_failed}, delete: [1]}
- advance: 5m
- crash: {list: {"1-2": running, "1-3": running}}
- engine: {registered: ["1-2", "1-3"]}
- advance: 5m
- pods: {"1-2": {failed: {exit_code: 1}}}
- expect: {lose: {"1-2": app_failed}, delete: ["1-2"], create: ["2-1"]}
