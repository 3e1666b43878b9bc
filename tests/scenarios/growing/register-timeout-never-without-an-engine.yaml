scenario: with engine none, no executor registers, and register_timeout does not apply
about: GROW-6, FAIL-2; but one that stays pending is
config: {engine: none, register_timeout: 1m, start_timeout: 10m, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: pending}
- expect: {create: [1, 2]}
- advance: 9m
- expect: {}
- state: {default: {counting: 2, running: 1, unmet: [starting]}}
- advance: 1m
- expect: {delete: [2], create: [3]}
- pods: {2: gone}
- expect: {lose: {2: start_timeout}}
