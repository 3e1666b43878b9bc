scenario: an executor whose disruption condition disappears is still drained and replaced, once
about: SPOT; disrupted, then seen well again
config: {drain_timeout: 5m}
groups: {default: {target: 1}}
steps:
- expect: {create: [1]}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {running: {condition: DeletionByTaintManager, ready: false}}}
- expect: {drain: [1], create: [2]}
- pods: {1: running}
- expect: {}
- state: {default: {target: 1, counting: 1}}
- advance: 5m
- expect: {delete: [1]}
- pods: {1: gone}
- expect: {lose: {1: node_lost}}
