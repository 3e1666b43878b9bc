scenario: an executor reported failed for missing heartbeats is a failure with that reason, regardless of its pod's final status
about: SHRINK-2 (failed), FAIL-1, END-1; fault 25 (SPARK-58908), where it was put down to us
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- engine: {failed: {1: heartbeat}}
- expect: {delete: [1], create: [2]}
- pods: {1: {failed: {exit_code: 143, deleting: true}}}
- pods: {1: gone}
- expect_within: {lose: {1: {unhealthy: {reason: heartbeat}}}, delete: [], create: [], halt: failure_budget}
