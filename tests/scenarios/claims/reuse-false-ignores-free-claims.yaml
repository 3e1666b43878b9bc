scenario: with reuse false, a matching free claim is not used
about: CLAIM; reuse false
groups: {default: {target: 0, claims: {size: 10Gi, reuse: false}}}
steps:
- claims: {data-1: {size: 10Gi}}
- target: {default: 1}
- expect_within: {create: [1], create_claim: 1, reuse_claim: {}}
- pods: {1: running}
- engine: {registered: [1], kill: [1]}
- pods: {1: gone}
- expect_within: {lose: {1: killed}, create: [2], create_claim: 1, reuse_claim: {}}
