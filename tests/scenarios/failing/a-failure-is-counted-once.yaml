scenario: an executor's end counts as one failure, however often and in whatever way it is observed
about: FAIL-1, END-1; events, listings and the answer to the delete
config: {max_failures: 1, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- replies: {delete: {times: 2, with: server_error}}
- pods: {1: {failed: {exit_code: 1}}}
- pods: {1: {failed: {exit_code: 1}}}
- list: {1: {failed: {exit_code: 1}}, 2: running, 3: running}
- pods: {1: {failed: {exit_code: 1, deleting: true}}}
- pods: {1: gone}
- list: {2: running, 3: running}
- engine: {registered: [3]}
- advance: 5s
- expect_within: {lose: {1: app_failed}}
- state: {default: {counting: 2, unmet: []}}
- pods: {2: {failed: {exit_code: 1}}}
- expect: {lose: {2: app_failed}, delete: [2], halt: failure_budget}
