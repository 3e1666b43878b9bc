scenario: a disruption that appears only after the pod was first seen terminating does not change the cause
about: END-1. The oldest view that shows it going decides.
config: {max_failures: 0, backoff_after: 100}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- pods: {1: terminating, 2: {terminating: {condition: EvictionByEvictionAPI}}}
- expect: {drain: [1, 2], create: [3, 4]}
- pods: {1: {terminating: {condition: EvictionByEvictionAPI}}, 2: {terminating: {condition: DeletionByPodGC}}}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: deleted_by_other, 2: evicted}}
