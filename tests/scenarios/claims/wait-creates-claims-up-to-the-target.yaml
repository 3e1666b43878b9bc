scenario: with wait, raising the target creates one claim for each additional executor
about: CLAIM; wait, no claim beyond the target
groups: {default: {target: 0, claims: {size: 10Gi, wait: true}}}
steps:
- claims: {data-1: {size: 10Gi}}
- target: {default: 2}
- expect: {create: [1, 2], reuse_claim: {1: data-1}, create_claim: 1}
- pods: {1: running, 2: running}
- engine: {registered: [1, 2]}
- engine: {release: [1]}
- expect: {drain: [1]}
- state: {default: {target: 2, counting: 1, unmet: [waiting_for_claim]}}
- target: {default: 3}
- expect: {create: [3], create_claim: 1}
- state: {default: {target: 3, counting: 2, unmet: [waiting_for_claim, waiting_for_schedule]}}
- engine: {drained: [1]}
- pods: {1: gone}
- expect: {delete: [1], lose: {1: released}, create: [4], reuse_claim: {4: data-1}}
