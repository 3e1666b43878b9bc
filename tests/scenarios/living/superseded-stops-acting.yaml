scenario: a pod of a later incarnation stops the controller until it reacquires the lease as an even later incarnation
about: LIVE-1, SEE-3; what it sees it goes on telling
config: {max_failures: 10, backoff_after: 100, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {"2-1": running}
- expect: {finding: [superseded]}
- target: {default: 4}
- pods: {1: {failed: {exit_code: 1}}}
- advance: 1m
- expect: {lose: {1: app_failed}}
- lease: won
- list: {"1-1": {failed: {exit_code: 1}}, "1-2": running, "2-1": running}
- expect: {delete: ["1-1"], create: ["3-1", "3-2"]}
- state: {default: {counting: 4}}
