scenario: a successful delete whose effect is not observed is not retried, and is a finding at exactly stuck_after
about: END-2, SEE-5. A finished pod; no event of it comes any more.
config: {stuck_after: 3m, start_timeout: never, max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: {app_failed: {exit_code: 1}}}, delete: [1], create: [2]}
- wake: 3m
- advance: 179999ms
- expect: {}
- advance: 1ms
- expect: {finding: [stuck]}
- advance: 10m
- expect: {}
- list: {2: pending}
- expect_within: {delete: [], lose: {}, finding: []}
