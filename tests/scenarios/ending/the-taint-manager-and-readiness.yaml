scenario: a deletion by the taint manager is node_lost if the pod was not ready, and evicted if it was
about: END-1, SPOT, END-4. The condition shows before the deletion timestamp; drained at once, then gone.
config: {max_failures: 0, backoff_after: 1}
groups: {default: {target: 2}}
steps:
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- expect: {create: [1, 2]}
- pods: {1: {running: {condition: DeletionByTaintManager, ready: true}}, 2: {running: {condition: DeletionByTaintManager, ready: false}}}
- expect: {drain: [1, 2], create: [3, 4]}
- pods: {1: gone, 2: gone}
- expect: {lose: {1: evicted, 2: node_lost}}
