scenario: an executor that the engine reports failed is killed, and is a failure even though the engine requested it
about: SHRINK-2 (failed), FAIL-1 (unhealthy), END-1; scheduler backend suite (remove executor)
config: {max_failures: 1, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- engine: {failed: {1: heartbeat}}
- expect: {delete: [1], create: [3]}
- pods: {1: {failed: {exit_code: 0, deleting: true}}}
- expect: {lose: {1: {unhealthy: {reason: heartbeat}}}}
- pods: {1: gone, 3: running}
- engine: {registered: [3]}
- expect: {}
- engine: {failed: {2: shuffle}}
- pods: {2: gone}
- expect_within: {delete: [2], lose: {2: {unhealthy: {reason: shuffle}}}, halt: failure_budget}
