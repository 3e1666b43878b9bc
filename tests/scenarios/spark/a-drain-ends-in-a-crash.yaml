scenario: an executor that fails while draining is a failure with its exit code
about: END-1 (the first that fits), SHRINK-2, FAIL-1; scheduler backend suite (decommission)
config: {drain_timeout: 5m, max_failures: 0, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- target: {default: 0}
- engine: {release: [1]}
- expect: {drain: [1]}
- pods: {1: {failed: {exit_code: 52}}}
- expect: {lose: {1: {app_failed: {exit_code: 52}}}, delete: [1], halt: failure_budget}
