scenario: a failure budget of zero halts the fleet at the first failure, and does not mean unlimited
about: FAIL-1 (a zero number means none); fault 63 (duckgres#818)
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 10h
- expect: {}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], halt: failure_budget}
- state: {default: {target: 2, counting: 1, unmet: [halted]}}
