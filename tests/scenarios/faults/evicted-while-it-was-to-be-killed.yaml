scenario: a pod whose deletion the controller requested keeps that cause, even if it has a disruption condition when seen terminating
about: END-1 (our delete was issued before), END-4; faults 25 and 100
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- engine: {kill: [1]}
- expect: {delete: [1], create: [3]}
- pods: {1: {terminating: {condition: EvictionByEvictionAPI}}}
- pods: {1: gone}
- expect: {lose: {1: killed}}
- pods: {2: {terminating: {condition: EvictionByEvictionAPI}}}
- expect: {drain: [2], create: [4]}
- engine: {drained: [2]}
- pods: {2: gone}
- expect: {lose: {2: evicted}}
