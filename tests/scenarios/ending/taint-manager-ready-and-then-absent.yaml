scenario: a pod that the taint manager deletes from a ready node is evicted, even if only a listing shows that it is gone
about: END-1, SPOT, END-4. Readiness is as it was last seen.
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- pods: {1: {running: {condition: DeletionByTaintManager, ready: true}}, 2: {running: {condition: DeletionByTaintManager, ready: false}}}
- expect: {drain: [1, 2], create: [3, 4]}
- list: {3: running, 4: running}
- expect: {lose: {1: evicted, 2: node_lost}}
