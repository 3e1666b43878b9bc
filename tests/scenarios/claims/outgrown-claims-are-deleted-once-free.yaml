scenario: after the size is raised, a free smaller claim is deleted immediately, and a held one once its executor is gone
about: CLAIM; unusable claims would use up the storage quota
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {first: {size: 10Gi, created: 2m ago}, second: {size: 10Gi}, large: {size: 20Gi}}
- target: {default: 1}
- expect: {create: [1], reuse_claim: {1: first}, delete_claim: 0}
- pods: {1: running}
- engine: {registered: [1]}
- groups: {default: {claims: {size: 20Gi}}}
- advance: 1s
- expect_within: {delete_claim: 1}
- engine: {kill: [1]}
- expect_within: {delete: [1], create: [2], reuse_claim: {2: large}, delete_claim: 0}
- pods: {1: gone}
- expect_within: {lose: {1: killed}, delete_claim: 1}
