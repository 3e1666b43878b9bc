scenario: pods of a deleted node fail without a reason or exit code, with the condition set by the pod garbage collector
about: SPOT, END-1, END-2, FAIL-1
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- expect: {create: [1, 2]}
- pods: {1: running, 2: running}
- engine: {registered: [1]}
- pods: {1: {failed: {condition: DeletionByPodGC}}}
- expect: {lose: {1: node_lost}, delete: [1], create: [3]}
- pods: {2: {failed: {condition: DeletionByPodGC, deleting: true}}}
- expect: {lose: {2: node_lost}, create: [4]}
- pods: {1: gone, 2: gone}
- expect: {}
