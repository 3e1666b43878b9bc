scenario: engine requests that arrive while the lease is lost are carried out only after it is reacquired and a listing has arrived
about: LIVE-1; a kill, a release, a lower target and a finished pod
config: {max_failures: 10, backoff_after: 100, pending_protection: 60s, start_timeout: never, drain_timeout: 5m}
groups: {default: {target: 5}}
steps:
- expect: {create: [1, 2, 3, 4, 5]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: {pending: {on_node: true}}}
- engine: {registered: [1, 2, 3, 4]}
- lease: lost
- engine: {kill: [1], release: [2]}
- target: {default: 1}
- pods: {3: {failed: {exit_code: 1}}}
- advance: 2m
- expect_within: {create: [], delete: [], label: [], lose: {3: app_failed}}
- lease: won
- advance: 10s
- expect_within: {create: [], delete: []}
- list: {"1-1": running, "1-2": running, "1-3": {failed: {exit_code: 1}}, "1-4": running, "1-5": {pending: {on_node: true}}}
- expect_within: {create: [], delete: ["1-1", "1-3", "1-5"], lose: {}}
- state: {default: {target: 1, counting: 1, running: 3}}
