scenario: reports and requests about executors that do not exist or are in another state have no effect
about: SHRINK-2, SHRINK-3, SPOT; faults 38 and 98 (nomad#28445)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 1, shrink: idle, idle_timeout: 1m}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1], busy: [1], drained: [1, 8], idle: [8], release: [8], kill: [9], failed: {10: heartbeat}, metrics: {8: {tasks: 4}, 1: {tasks: -1}}}
- disrupt: {8: preempted}
- remove_group: nowhere
- advance: 10m
- expect: {}
- state: {default: {target: 1, counting: 1, running: 1, unmet: []}}
