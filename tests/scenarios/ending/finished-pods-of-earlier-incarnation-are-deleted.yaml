scenario: finished pods of an earlier incarnation in the first listing are reported lost and deleted, and not counted as failures
about: END-2, LIVE-1. Spark SPARK-37856 and FLINK-19289, faults 22 and 44; one that is being deleted already is let be.
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 1}}
adopt: {"1-1": {failed: {exit_code: 1}}, "1-2": succeeded, "1-3": {failed: {exit_code: 1, deleting: true}}, "1-4": running}
steps:
- expect: {lose: {"1-1": {app_failed: {exit_code: 1}}, "1-2": completed}, delete: ["1-1", "1-2"]}
- state: {default: {counting: 1, running: 1}}
- engine: {registered: ["1-2"]}
- expect: {refuse: ["1-2"]}
- pods: {"1-1": gone, "1-2": gone, "1-3": gone}
- expect: {}
