scenario: the claims of removed executors are kept and reused by later executors
about: CLAIM, SHRINK-2
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}, data-2: {size: 10Gi}}
- target: {default: 2}
- expect: {create: [1, 2], reuse_claim: {1: data-1, 2: data-2}}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- target: {default: 0}
- engine: {release: [1, 2]}
- engine: {drained: [1, 2]}
- pods: {1: gone, 2: gone}
- expect: {drain: [1, 2], delete: [1, 2], lose: {1: released, 2: released}}
- advance: 10h
- expect: {}
- target: {default: 2}
- expect: {create: [3, 4], reuse_claim: {3: data-1, 4: data-2}}
