scenario: an executor that the engine reports failed is killed, reported unhealthy with the given reason, and counted when it ends
about: SHRINK-2, FAIL-1; with no failure allowed the first one halts the fleet, and not before it ended
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- engine: {failed: {1: heartbeat lost}}
- expect: {delete: [1], create: [3]}
- pods: {1: gone}
- expect: {lose: {1: {unhealthy: {reason: heartbeat lost}}}, halt: failure_budget}
- engine: {failed: {2: disk}}
- pods: {2: {failed: {exit_code: 137, deleting: true}}}
- expect: {delete: [2], lose: {2: {unhealthy: {reason: disk}}}}
- state: {default: {target: 2, counting: 1, unmet: [halted, waiting_for_schedule]}}
