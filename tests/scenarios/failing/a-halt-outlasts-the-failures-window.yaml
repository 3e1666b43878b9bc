scenario: only resume lifts a halt, not the expiry of the failures that caused it
about: FAIL-1; the engine is told again if it comes to that again
config: {max_failures: 0, failure_window: 1m, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {1: gone}
- expect: {create: [1, 2], lose: {1: app_failed}, delete: [1], halt: failure_budget}
- advance: 1h
- expect: {}
- wake: never
- state: {default: {target: 2, counting: 1, running: 1, unmet: [halted]}}
- engine: {resume: true}
- expect: {create: [3]}
- pods: {3: running}
- engine: {registered: [3]}
- pods: {3: {failed: {exit_code: 1}}}
- expect: {lose: {3: app_failed}, delete: [3], halt: failure_budget}
