scenario: without an engine, a lowered target deletes the youngest running executor, with cause shrunk
about: END-1, END-4, SHRINK-2. Its exit code in the grace period is evidence only.
config: {engine: none, max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- advance: 1m
- target: {default: 1}
- expect: {create: [1, 2], delete: [2]}
- pods: {2: {terminating: {grace: 10m}}}
- advance: 10m
- pods: {2: {failed: {exit_code: 137, deleting: true}}}
- expect: {lose: {2: shrunk}}
