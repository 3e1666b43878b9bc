scenario: without an engine, a probe ends the backoff after running for healthy_after, not when it starts running
about: FAIL-2
config: {engine: none, max_failures: 100}
groups: {default: {target: 3}}
steps:
- pods: {1: {failed: {exit_code: 1}}, 2: {failed: {exit_code: 1}}}
- list: {3: running}
- advance: 30s
- pods: {3: {failed: {exit_code: 1}}, 5: running}
- expect: {create: [1, 2, 3, 4, 5], lose: {1: app_failed, 2: app_failed, 3: app_failed, 4: vanished}, delete: [1, 2, 3]}
- pods: {3: gone}
- advance: 9999ms
- expect: {}
- state: {default: {counting: 1, unmet: [backing_off, waiting_for_registration]}}
- advance: 1ms
- expect: {create: [6, 7]}
