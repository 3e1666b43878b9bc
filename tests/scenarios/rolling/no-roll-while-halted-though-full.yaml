scenario: a halted fleet whose target was lowered to its running executors does not roll until it is resumed
about: ROLL, FAIL-1; a replacement could not be made
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 3, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- pods: {3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3], halt: failure_budget}
- pods: {3: gone}
- target: {default: 2}
- advance: 1h
- expect: {}
- state: {default: {target: 2, counting: 2, unmet: [halted]}}
- engine: {resume: true}
- expect: {create: [4]}
