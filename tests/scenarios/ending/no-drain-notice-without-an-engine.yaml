scenario: without an engine, no drain is requested for a pod that another client deletes, and it is replaced at once
about: END-1, GROW-1. Unknown pods too.
config: {engine: none, max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- advance: 1m
- expect: {create: [1, 2]}
- pods: {1: terminating}
- expect: {create: [3]}
- pods: {2: unknown}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: deleted_by_other, 2: deleted_by_other}, create: [4]}
