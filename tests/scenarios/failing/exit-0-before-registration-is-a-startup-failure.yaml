scenario: an executor that exits with 0 is a startup failure before it registers, and completed afterwards
about: FAIL-2, END-1, END-4
config: {max_failures: 1, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1]}
- pods: {1: succeeded}
- expect: {create: [1, 2, 3], lose: {1: completed}, delete: [1]}
- pods: {2: succeeded}
- expect: {lose: {2: {start_failed: {reason: exited}}}, delete: [2]}
- pods: {1: gone, 2: gone}
- state: {default: {counting: 1, unmet: [backing_off, waiting_for_schedule]}}
