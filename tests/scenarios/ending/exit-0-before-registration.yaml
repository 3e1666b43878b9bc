scenario: an executor that exits with 0 before registering is start_failed, and a registered executor is completed
about: END-1, FAIL-2, END-4. The second failure would be one too many.
config: {max_failures: 1, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [2]}
- expect: {create: [1, 2]}
- pods: {1: succeeded}
- expect: {lose: {1: {start_failed: {reason: exited}}}, delete: [1], create: [3]}
- pods: {2: succeeded}
- expect: {lose: {2: completed}, delete: [2], create: [4]}
- pods: {3: succeeded}
- expect: {lose: {3: {start_failed: {reason: exited}}}, delete: [3], halt: failure_budget}
