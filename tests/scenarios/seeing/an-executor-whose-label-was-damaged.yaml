scenario: an executor whose pod lost its group label keeps its state, whether the watch or a listing shows the pod
about: SEE-1, SEE-2. A finding, and nothing is touched or doubled.
config: {max_failures: 100, backoff_after: 100}
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- engine: {registered: [1]}
- expect: {create: [1]}
- pods: {1: {running: {labels: {"evenkeel.dev/group": null}}}}
- expect: {finding: [malformed_pod]}
- state: {default: {counting: 1}}
- list: {1: {running: {labels: {"evenkeel.dev/group": null}}}}
- expect_within: {lose: {}, create: [], delete: []}
- state: {default: {counting: 1}}
