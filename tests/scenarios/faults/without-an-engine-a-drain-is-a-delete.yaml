scenario: without an engine, a release, a disruption and a group removal delete at once, with no drain request
about: SHRINK-2 (engine none), SHRINK-4, SPOT; faults 41 and 49
config: {engine: none, healthy_after: 0s, max_failures: 0, backoff_after: 1}
groups: {a: {target: 2}, b: {target: 1}}
steps:
- expect: {create: {a: [1, 2], b: [3]}}
- pods: {1: running, 2: running, 3: running}
- engine: {release: [1]}
- expect: {delete: [1], create: {a: [4]}}
- disrupt: {2: evicted}
- expect: {delete: [2], create: {a: [5]}}
- remove_group: b
- expect: {delete: [3]}
- pods: {1: gone, 2: gone, 3: gone}
- expect: {lose: {1: released, 2: evicted, 3: released}}
- pods: {4: {terminating: {grace: 30s}}}
- expect: {create: {a: [6]}}
