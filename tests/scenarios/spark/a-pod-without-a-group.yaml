scenario: a pod without a group label neither crashes the controller nor stops the other groups
about: SEE-1 (malformed), GROW-1; allocator suite, W-32 (such a pod ends Spark's driver)
config: {max_failures: 100}
adopt: {"1-1": {running: {group: a}}, "1-2": {running: {group: a, labels: {"evenkeel.dev/group": null}}}}
groups: {a: {target: 2}, b: {target: 1}}
steps:
- expect: {create: {a: [1], b: [2]}, finding: [malformed_pod]}
- target: {b: 2}
- expect: {create: {b: [3]}}
- pods: {"1-2": {failed: {group: a, exit_code: 1, labels: {"evenkeel.dev/group": null}}}}
- expect: {}
