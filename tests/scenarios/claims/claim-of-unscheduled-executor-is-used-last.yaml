scenario: a claim whose executor was never scheduled is the last choice for the next executor
about: CLAIM; the oldest goes first otherwise, and the next one would wait for the same room
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {old: {size: 10Gi, created: 2h ago}, young: {size: 10Gi, created: 1h ago}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: old}}
- pods: {1: {pending: {on_node: false}}}
- advance: 60s
- target: {default: 0}
- pods: {1: {gone: {on_node: false}}}
- expect: {delete: [1], lose: {1: shrunk}}
- target: {default: 1}
- expect: {create: [2], reuse_claim: {2: young}}
- target: {default: 2}
- expect: {create: [3], reuse_claim: {3: old}}
- pods: {2: running, 3: running}
- engine: {registered: [2, 3]}
- target: {default: 0}
- engine: {kill: [2, 3]}
- pods: {2: gone, 3: gone}
- expect: {delete: [2, 3], lose: {2: killed, 3: killed}}
- target: {default: 1}
- expect: {create: [4], reuse_claim: {4: old}}
