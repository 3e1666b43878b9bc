scenario: after a backoff the failure count restarts at zero, and failures of executors requested after the backoff began count again
about: FAIL-2; one failure is replaced at once, two are a backoff of 30 s again
config: {max_failures: 100}
groups: {default: {target: 3}}
steps:
- list: {}
- advance: 30s
- engine: {registered: [4]}
- expect: {create: [1, 2, 3, 4, 5, 6], lose: {1: vanished, 2: vanished, 3: vanished}}
- pods: {4: running, 5: {failed: {exit_code: 1}}}
- pods: {5: gone}
- expect: {lose: {5: app_failed}, delete: [5], create: [7]}
- pods: {6: {failed: {exit_code: 1}}}
- pods: {6: gone}
- expect: {lose: {6: app_failed}, delete: [6]}
- state: {default: {counting: 2, unmet: [backing_off, waiting_for_schedule]}}
- wake: 30s
