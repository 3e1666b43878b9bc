scenario: a probe in progress at a crash remains the probe of the next controller, and ends the backoff when it registers
about: LIVE-2, FAIL-2; no second probe beside it
config: {max_failures: 100, backoff_after: 2, backoff_first: 30s, start_timeout: never}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed, 2: app_failed}, delete: [1, 2], create: [3]}
- pods: {1: gone, 2: gone, 3: gone}
- expect_within: {lose: {3: deleted_by_other}}
- advance: 30s
- expect: {create: [4]}
- crash: {list: {"1-4": pending}}
- advance: 10m
- expect: {}
- state: {default: {counting: 1, unmet: [backing_off, starting]}}
- pods: {"1-4": running}
- engine: {registered: ["1-4"]}
- expect: {create: ["2-1"]}
- state: {default: {counting: 2}}
