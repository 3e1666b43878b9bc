scenario: what the view of a pod that leaves the watch says is the cause, though no earlier one said it
about: END-1
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- pods: {1: {gone: {condition: EvictionByEvictionAPI, grace: 0s}}}
- expect_within: {lose: {1: evicted}}
