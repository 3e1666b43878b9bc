scenario: a listing from before the pods were seen does not count them as missing
about: SHRINK-5, SEE-2; what the view has at a newer revision is not missing
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 10}}
steps:
- expect: {create: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- pods: {1: running, 2: running, 3: running, 4: running, 5: running, 6: running, 7: running, 8: running, 9: running, 10: running}
- engine: {registered: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]}
- list: {started: 0s ago, revision: before 2, pods: {}}
- expect: {}
- state: {default: {counting: 10, running: 10, unmet: []}}
