scenario: a registered executor is not missing but vanished at once if its create succeeded, and deleted_by_other if its pod was seen
about: END-3, GROW-5, END-1. No tolerance is waited for where revisions tell.
config: {missing_tolerance: 10m, max_failures: 100, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {2: running}
- engine: {registered: [1, 2]}
- list: {}
- expect: {lose: {1: vanished, 2: deleted_by_other}, create: [3, 4]}
