scenario: adopted running executors that fail are failures but not startup failures, whether or not they registered
about: FAIL-2, FAIL-1, LIVE-1
config: {max_failures: 2, backoff_after: 1}
groups: {default: {target: 3}}
adopt: {"1-1": running, "1-2": running, "1-3": pending}
steps:
- expect: {}
- pods: {"1-1": {failed: {exit_code: 1}}, "1-2": {failed: {exit_code: 1}}}
- expect: {lose: {"1-1": app_failed, "1-2": app_failed}, delete: ["1-1", "1-2"], create: ["2-1", "2-2"]}
- pods: {"1-1": gone, "1-2": gone}
- pods: {"1-3": {failed: {exit_code: 1}}}
- expect: {lose: {"1-3": app_failed}, delete: ["1-3"], halt: failure_budget}
