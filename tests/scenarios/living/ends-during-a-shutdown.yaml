scenario: an executor that exits during a shutdown with drain gets the observed cause, and is not replaced
about: LIVE-4, END-1; 1 exits 0, 2 fails, 3 is preempted
config: {drain_timeout: 5m, max_failures: 10}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- shutdown: drain
- expect: {drain: [1, 2, 3]}
- pods: {1: succeeded, 2: {failed: {exit_code: 5}}, 3: {failed: {exit_code: 137, condition: PreemptionByScheduler}}}
- expect: {lose: {1: released, 2: {app_failed: {exit_code: 5}}, 3: preempted}, delete: [1, 2, 3]}
- pods: {1: gone, 2: gone, 3: gone}
- advance: 10m
- expect: {}
