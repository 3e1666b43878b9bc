scenario: after a restart in the same pod, finished executors of the previous incarnation are reported lost and deleted, and live executors are kept
about: LIVE-1, LIVE-2, END-2; faults 22 and 44 (SPARK-37856, FLINK-19289)
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- crash: {list: {"1-1": {failed: {exit_code: 1}}, "1-2": succeeded, "1-3": running}}
- expect: {lose: {"1-1": {app_failed: {exit_code: 1}}, "1-2": completed}, delete: ["1-1", "1-2"], create: [1, 2]}
- engine: {registered: ["1-3", "1-1"]}
- expect: {refuse: ["1-1"]}
- pods: {"1-1": gone, "1-2": gone}
- expect: {}
- state: {default: {target: 3, counting: 3, running: 1}}
