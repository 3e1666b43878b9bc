scenario: with reuse false, the claim of a dead executor is not reused
about: CLAIM; reuse false
groups: {default: {target: 1, claims: {size: 10Gi, reuse: false}}}
steps:
- expect: {create: [1], create_claim: 1}
- pods: {1: running}
- engine: {registered: [1], kill: [1]}
- pods: {1: gone}
- expect: {lose: {1: killed}, delete: [1], create: [2], create_claim: 1}
- target: {default: 2}
- expect: {create: [3], create_claim: 1}
