scenario: an executor that the engine reports as failed is no failure if its node turns out to be lost
about: SHRINK-2, END-4; node 1 is deleted, node 2 is unreachable, and executor 3 only hangs
config: {max_failures: 1}
groups: {default: {target: 3}}
steps:
- expect: {create: [1, 2, 3]}
- pods: {1: running, 2: running, 3: running}
- engine: {registered: [1, 2, 3]}
- engine: {failed: {1: disconnected, 2: disconnected, 3: disconnected}}
- expect: {delete: [1, 2, 3], create: [4, 5, 6]}
- pods: {1: terminating, 2: terminating, 3: terminating}
- advance: 50s
- pods: {1: {failed: {deleting: true, condition: DeletionByPodGC}}, 2: {terminating: {node_unreachable: true}}}
- expect: {lose: {1: node_lost}, finding: [node_unreachable]}
- advance: 40s
- expect: {lose: {2: node_lost, 3: {unhealthy: {reason: disconnected}}}, finding: [stuck]}
