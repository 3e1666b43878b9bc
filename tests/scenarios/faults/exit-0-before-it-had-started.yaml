scenario: an executor that exits with 0 before registering is start_failed, and a registered executor is completed
about: FAIL-2 (start_failed exited), END-4, END-1; faults 16 and 88 (SPARK-29771)
config: {max_failures: 1, backoff_after: 1, backoff_first: 30s}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1]}
- pods: {1: succeeded}
- expect: {lose: {1: completed}, delete: [1], create: [3]}
- pods: {2: succeeded}
- expect: {lose: {2: {start_failed: {reason: exited}}}, delete: [2]}
- pods: {1: gone, 2: gone, 3: running}
- engine: {registered: [3]}
- state: {default: {target: 2, counting: 1, unmet: [backing_off]}}
- wake: 30s
