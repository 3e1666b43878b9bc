scenario: a draining executor holds its claim until its pod is gone
about: CLAIM, SHRINK-2
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- engine: {release: [1]}
- expect: {drain: [1], create: [2], create_claim: 1}
- engine: {drained: [1]}
- target: {default: 2}
- expect: {delete: [1], create: [3], create_claim: 1}
- pods: {1: gone}
- target: {default: 3}
- expect: {lose: {1: released}, create: [4], reuse_claim: {4: data-1}}
