scenario: executors that ran for 3 s are startup failures, however late their end is observed
about: FAIL-2
config: {engine: none, healthy_after: 10s, max_failures: 100, backoff_after: 1}
groups: {a: {target: 1}, b: {target: 1}}
steps:
- expect: {create: {a: [1], b: [2]}}
- pods: {1: running}
- advance: 30s
- pods: {1: {succeeded: {run_time: 3s}}, 2: {failed: {exit_code: 137, run_time: 3s}}}
- expect: {lose: {1: {start_failed: {reason: exited}}, 2: {app_failed: {exit_code: 137}}}, delete: [1, 2]}
- pods: {1: gone, 2: gone}
- state: {a: {counting: 0, unmet: [backing_off]}, b: {counting: 0, unmet: [backing_off]}}
