scenario: an adopted running executor that fails before registering is a failure, but not a startup failure
about: LIVE-1, FAIL-2; with a backoff after one startup failure the group would be held up
config: {max_failures: 10, backoff_after: 1}
groups: {default: {target: 1}}
adopt: {"1-1": running}
steps:
- expect: {}
- pods: {"1-1": {failed: {exit_code: 1}}}
- expect: {lose: {"1-1": app_failed}, delete: ["1-1"], create: [1]}
- pods: {1: {failed: {exit_code: 1}}}
- expect: {lose: {1: app_failed}, delete: [1]}
- state: {default: {counting: 0, unmet: [backing_off]}}
