scenario: neither the registration of executors requested before the backoff nor a changed target ends the backoff
about: FAIL-2
config: {max_failures: 100}
groups: {default: {target: 4}}
steps:
- pods: {1: {failed: {exit_code: 1}}, 2: {failed: {exit_code: 1}}}
- pods: {1: gone, 2: gone, 3: running, 4: running, 5: running}
- expect: {create: [1, 2, 3, 4, 5], lose: {1: app_failed, 2: app_failed}, delete: [1, 2]}
- engine: {registered: [3, 4, 5]}
- target: {default: 9}
- target: {default: 0}
- target: {default: 6}
- advance: 29999ms
- expect: {}
- state: {default: {target: 6, counting: 3, unmet: [backing_off]}}
- advance: 1ms
- expect: {create: [6]}
- engine: {registered: [6]}
- expect: {create: [7, 8]}
