scenario: a halted fleet scales down, drains and withdraws creates as usual
about: SHRINK-1, SHRINK-2, FAIL-1; a halt stops creates only
config: {max_failures: 0, backoff_after: 100, pending_protection: 60s, start_timeout: never, drain_timeout: 5m}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: {pending: {on_node: true}}}
- engine: {registered: [1, 2]}
- advance: 60s
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1], halt: failure_budget}
- target: {default: 1}
- expect: {delete: [3]}
- engine: {release: [2]}
- expect: {drain: [2]}
- state: {default: {target: 1, counting: 0, unmet: [halted]}}
