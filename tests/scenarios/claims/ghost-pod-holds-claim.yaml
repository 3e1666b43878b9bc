scenario: a second pod under the executor's name holds the claim until that pod is gone too
about: CLAIM, SEE-3; a ghost is a pod that still exists
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: data-1}}
- pods: {1: running}
- engine: {registered: [1]}
- pods: {1: {running: {uid: other}}}
- expect: {lose: {1: deleted_by_other}, delete: [1], finding: [ghost_pod], create: [2], create_claim: 1}
- target: {default: 2}
- expect: {create: [3], create_claim: 1}
- pods: {1: {gone: {uid: other}}}
- target: {default: 3}
- expect: {create: [4], reuse_claim: {4: data-1}}
