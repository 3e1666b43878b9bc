scenario: a backoff interrupted by a crash continues where it left off
about: LIVE-2, FAIL-2; faults 16 and 46
config: {max_failures: 100, backoff_after: 2, backoff_first: 30s}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed, 2: app_failed}, delete: [1, 2], create: [2]}
- advance: 10s
- crash: {list: {}}
- expect: {}
- advance: 19999ms
- expect: {}
- advance: 1ms
- expect: {create: [1]}
