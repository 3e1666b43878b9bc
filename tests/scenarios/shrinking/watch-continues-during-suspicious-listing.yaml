scenario: watch events are still applied while a suspicious listing is set aside
about: SHRINK-5, SEE-2; an event in between is applied, and the second listing takes only what it lacks itself
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 10}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- list: {1: running}
- expect: {finding: [suspicious_loss]}
- pods: {2: {failed: {exit_code: 4}}}
- expect: {lose: {2: {app_failed: {exit_code: 4}}}, delete: [2], create: [11]}
- pods: {2: gone}
- list: {1: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running, 11: running}
- expect: {}
