scenario: a probe in progress when the controller crashes remains the probe of the next controller
about: FAIL-2 (one probe at a time), LIVE-2; faults 16 and 95
config: {backoff_after: 1, backoff_first: 30s, start_timeout: never, max_failures: 100}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: {failed: {exit_code: 1}}, 2: {failed: {exit_code: 1}}, 3: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed, 2: app_failed, 3: app_failed}, delete: [1, 2, 3]}
- advance: 30s
- expect: {create: [4]}
- pods: {1: gone, 2: gone, 3: gone, 4: pending}
- crash: {list: {"1-4": pending}}
- advance: 4m
- expect: {}
- pods: {"1-4": running}
- engine: {registered: ["1-4"]}
- expect: {create: [1, 2]}
