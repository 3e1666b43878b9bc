scenario: pods in phase Pending or Unknown hold their claims
about: CLAIM, SEE-1
groups: {default: {target: 0, claims: {size: 10Gi}}}
steps:
- claims: {data-1: {size: 10Gi}, data-2: {size: 10Gi}}
- target: {default: 2}
- expect: {create: [1, 2], reuse_claim: {1: data-1, 2: data-2}}
- pods: {1: {pending: {on_node: false}}, 2: running}
- engine: {registered: [2]}
- pods: {2: unknown}
- target: {default: 3}
- expect: {create: [3], create_claim: 1}
