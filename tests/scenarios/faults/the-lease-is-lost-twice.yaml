scenario: the controller stops acting each time it loses the lease, and resumes fully each time it reacquires it
about: LIVE-1; fault 58 (duckgres#820), where it ran once and never again
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- lease: lost
- target: {default: 2}
- advance: 1m
- expect: {}
- state: {default: {target: 2, counting: 1, unmet: [no_lease]}}
- lease: won
- expect: {}
- list: {"1-1": running}
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- lease: lost
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}}
- lease: won
- list: {"1-1": running, "2-1": {failed: {exit_code: 1}}}
- expect: {delete: ["2-1"], create: [1]}
- state: {default: {target: 2, counting: 2, running: 1}}
