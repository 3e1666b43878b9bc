scenario: an executor reported failed during its scale-down delete is a failure if that delete gets a Conflict
about: SHRINK-2, SHRINK-1, FAIL-1
config: {pending_protection: 60s, start_timeout: never, register_timeout: never, max_failures: 0, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {pending: {on_node: true}}}
- advance: 60s
- replies: {delete: silence}
- target: {default: 0}
- expect: {delete: [1]}
- engine: {failed: {1: disk}}
- pods: {1: running}
- replies: {delete: ok}
- answer: {delete: {1: conflict}}
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: {unhealthy: {reason: disk}}}, halt: failure_budget}
