scenario: one startup failure before a crash and one after it together put the group in backoff
about: LIVE-2, FAIL-2; two are enough
config: {max_failures: 100, backoff_after: 2, backoff_window: 10m, backoff_first: 30s}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {1: gone}
- expect: {lose: {1: app_failed}, delete: [1], create: [2]}
- crash: {list: {"1-2": pending}}
- advance: 599999ms
- pods: {"1-2": {failed: {exit_code: 1}}}
- expect: {lose: {"1-2": app_failed}, delete: ["1-2"]}
- state: {default: {counting: 0, unmet: [backing_off]}}
- advance: 30s
- expect: {create: ["2-1"]}
