scenario: a group removed during its backoff is reevaluated when its last failure expires
about: FAIL-2, SHRINK-4. The engine is then told that the backoff is over, and not only with the next input.
config: {backoff_after: 1, backoff_first: 1h, backoff_max: 1h, failure_window: 100s}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: failed}
- expect: {lose: {1: app_failed}, delete: [1]}
- pods: {1: gone}
- remove_group: default
- wake: 100s
