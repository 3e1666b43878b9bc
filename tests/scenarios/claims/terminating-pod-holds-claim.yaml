scenario: the claim of a terminating pod is free only once the pod is gone, although its executor no longer counts
about: CLAIM, GROW-1; no pod that still exists
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- engine: {kill: [1]}
- expect: {delete: [1], create: [2], create_claim: 1}
- pods: {1: terminating}
- target: {default: 2}
- expect: {create: [3], create_claim: 1}
- pods: {1: gone}
- expect: {lose: {1: killed}}
- target: {default: 3}
- expect: {create: [4], reuse_claim: {4: data-1}}
