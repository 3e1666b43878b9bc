scenario: while every request is refused or lost nothing is duplicated, and the fleet recovers fully afterwards
about: GROW-3, GROW-4, END-2, SEE-4; faults 45, 52, 81 and 86
config: {start_timeout: never, max_failures: 100, backoff_after: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- replies: {create: server_error, delete: server_error, list: server_error}
- watch: expired
- engine: {kill: [1]}
- target: {default: 4}
- advance: 5m
- expect_within: {lose: {}, create: [4], delete: [1]}
- state: {default: {target: 4, counting: 3, running: 3}}
- replies: {create: ok, delete: ok, list: ok}
- advance: 1m
- expect_within: {create: [4, 5]}
- list: {1: terminating, 2: running, 3: running, 4: running, 5: running}
- advance: 10s
- expect_within: {lose: {}}
- pods: {1: gone}
- engine: {registered: [4, 5]}
- expect_within: {lose: {1: killed}, create: [], delete: []}
- state: {default: {target: 4, counting: 4, running: 4, unmet: []}}
