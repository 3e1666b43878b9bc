scenario: executors that ran for 24 s between two polls are not startup failures
about: FAIL-2
config: {engine: none, healthy_after: 10s, short_life: 20s, max_failures: 100, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- advance: 30s
- pods: {1: {succeeded: {run_time: 24s}}, 2: {failed: {exit_code: 137, run_time: 24s}}}
- expect: {lose: {1: completed, 2: {app_failed: {exit_code: 137}}}, delete: [1, 2], create: [3, 4]}
- pods: {1: gone, 2: gone}
# The run was longer than short_life, so a second exit is not delayed either.
- advance: 30s
- pods: {3: {succeeded: {run_time: 24s}}}
- expect: {lose: {3: completed}, delete: [3], create: [5]}
