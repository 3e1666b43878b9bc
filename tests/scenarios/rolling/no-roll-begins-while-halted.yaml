scenario: a halted fleet starts no rollout, and its running executors continue
about: ROLL, FAIL-1
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 3, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- pods: {3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3], halt: failure_budget}
- pods: {3: gone}
- advance: 3h
- expect: {}
- state: {default: {target: 3, counting: 2, running: 2, unmet: [halted]}}
