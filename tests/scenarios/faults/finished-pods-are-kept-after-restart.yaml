scenario: finished pods in the first listing are reported lost, and labeled if keep_finished is set
about: LIVE-1, END-2 (keep_finished); fault 22 (SPARK-37856)
config: {keep_finished: true, max_failures: 0, backoff_after: 1}
adopt: {"1-1": {failed: {exit_code: 1}}, "1-2": running, "1-3": {failed: {exit_code: 1, deleting: true}}}
groups: {default: {target: 2}}
steps:
- expect: {lose: {"1-1": {app_failed: {exit_code: 1}}}, label: ["1-1"], create: [1]}
- pods: {"1-3": gone}
- expect: {}
- state: {default: {target: 2, counting: 2, running: 1}}
