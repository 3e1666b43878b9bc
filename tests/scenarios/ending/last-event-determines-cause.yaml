scenario: the last event of a pod that leaves the watch determines the cause, even if no earlier event showed it
about: END-1
groups: {default: {target: 1}}
steps:
- pods: {1: running}
- pods: {1: {gone: {condition: EvictionByEvictionAPI, grace: 0s}}}
- expect_within: {lose: {1: evicted}}
