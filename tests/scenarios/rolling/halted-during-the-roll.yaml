scenario: a replacement whose failure halts the fleet is not recreated before resume, and the old executor stays
about: ROLL, FAIL-1
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 2, roll: {every: 1h, policy: lowest_id}}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- advance: 1h
- expect: {create: [3]}
- pods: {3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3], halt: failure_budget}
- pods: {3: gone}
- state: {default: {target: 2, counting: 2, unmet: [halted]}}
- advance: 30m
- expect: {}
- engine: {resume: true}
- expect: {create: [4]}
- pods: {4: running}
- engine: {registered: [4]}
- expect: {drain: [1]}
